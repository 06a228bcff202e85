# Images of the reference system: one has the six services and the program of a deployed model.
- common: [postgres, redis, fault-proxy, dapr]
- names: [docker.io/holdfast/bud-stack:1]
  containerfile: ../common/images/programs/Containerfile
  files: {app: app}
  requirements: requirements.txt
