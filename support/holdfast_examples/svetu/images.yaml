# The container images of this example.
- common: [postgres, fault-proxy]
- names: [docker.io/holdfast/svetu:1]
  containerfile: ../common/images/programs/Containerfile
  files: {app: app}
  requirements: requirements.txt
