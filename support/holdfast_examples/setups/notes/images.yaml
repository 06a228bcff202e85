- common: [postgres]
- names: [localhost/holdfast/notes:1]
  containerfile: images/Containerfile
  requirements: requirements.txt
