- common: [postgres]
- names: [localhost/holdfast/valkey:1]
  containerfile: images/Containerfile
  conda: ["valkey-server>=8,<10"]
