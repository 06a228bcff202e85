- common: [postgres]
- names: [docker.io/holdfast/cnpg:1]
  containerfile: images/Containerfile
  program: cnpg
