- common: [postgres]
- names: [docker.io/holdfast/notes:1]
  containerfile: images/Containerfile
  requirements: requirements.txt
