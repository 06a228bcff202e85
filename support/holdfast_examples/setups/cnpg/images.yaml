- common: [postgres]
- names: [localhost/holdfast/cnpg:1]
  containerfile: images/Containerfile
  program: cnpg
- names: [localhost/holdfast/postgres-barman:1]
  containerfile: images/barman.Containerfile
  only_with: seaweedfs
- names: [localhost/holdfast/seaweedfs:1]
  containerfile: images/seaweedfs.Containerfile
  files: {archive-start: images/archive-start.sh}
  conda: seaweedfs
  only_with: seaweedfs
