# The example's images. The store's image has two tags: the second serves as its "next release".
- common: [postgres, fault-proxy, jaeger]
- names: [localhost/holdfast/hello-dd:1, localhost/holdfast/hello-dd:2]
  containerfile: ../common/images/programs/Containerfile
  files: {app: app}
  requirements: requirements.txt
