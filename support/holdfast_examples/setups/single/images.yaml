- common: [postgres]
- names: [docker.io/holdfast/valkey:1]
  containerfile: images/Containerfile
  conda: ["valkey-server>=8,<10"]
