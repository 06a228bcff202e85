# The one image of the suite's own pods. Their code is mounted from ConfigMaps.
- names: [docker.io/holdfast/observer:1]
  containerfile: Containerfile
