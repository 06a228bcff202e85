# Overrides safe.yml, which assumes four members.
bootstrap: {dcs: {synchronous_node_count: 1}}
