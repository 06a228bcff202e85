# After safe.yml, which is for four members.
bootstrap: {dcs: {synchronous_node_count: 1}}
