# Images of the reference system. The store has two names for one content: the second is its "next release".
- common: [postgres, fault-proxy, jaeger]
- names: [docker.io/holdfast/hello-dd:1, docker.io/holdfast/hello-dd:2]
  containerfile: ../common/images/programs/Containerfile
  files: {app: app}
  requirements: requirements.txt
