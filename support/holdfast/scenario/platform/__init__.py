"""The platform under test, as a scenario sees it. Start with `installation`, which is `world.installation`.

- `workloads`: one entry of the profile, its pods, and the faults that it can build.
- `store_workload`, `store_abilities`: what scenarios and guards know of a store. The rest is in `stores/common`.
- `services`, `grpc_health`, `mounts`: read a workload's endpoints, gRPC health and volume mounts.
- `authority`: what the website's TLS certificate is verified against.
"""
