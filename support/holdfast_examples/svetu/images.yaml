# Images of the reference system.
- common: [postgres, fault-proxy]
- names: [docker.io/holdfast/svetu:1]
  containerfile: ../common/images/programs/Containerfile
  files: {app: app}
  requirements: requirements.txt
