# Images of the reference system. The marketplace has two names for one content: the second is its "next release".
- common: [postgres, fault-proxy]
- names: [docker.io/holdfast/svetu:1, docker.io/holdfast/svetu:2]
  containerfile: ../common/images/programs/Containerfile
  files: {app: app}
  requirements: requirements.txt
