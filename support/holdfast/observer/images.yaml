# The image for all of holdfast's own pods. It has none of their code, which they receive at run time.
- names: [docker.io/holdfast/observer:1]
  containerfile: Containerfile
