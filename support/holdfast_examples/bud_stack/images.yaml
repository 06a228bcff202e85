# The example's images. One image contains the six services and the server of a deployed model.
- common: [postgres, redis, fault-proxy, dapr]
- names: [localhost/holdfast/bud-stack:1]
  containerfile: ../common/images/programs/Containerfile
  files: {app: app}
  requirements: requirements.txt
