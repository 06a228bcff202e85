# The container images of this example.
- common: [postgres, fault-proxy]
- names: [localhost/holdfast/svetu:1]
  containerfile: ../common/images/programs/Containerfile
  files: {app: app}
  requirements: requirements.txt
