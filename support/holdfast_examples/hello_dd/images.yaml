# The example's images. The store's image has two tags: the second serves as its "next release".
- common: [postgres, fault-proxy, jaeger]
- names: [docker.io/holdfast/hello-dd:1, docker.io/holdfast/hello-dd:2]
  containerfile: ../common/images/programs/Containerfile
  files: {app: app}
  requirements: requirements.txt
