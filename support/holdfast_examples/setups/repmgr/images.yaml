- common: [fault-proxy]   # for its HAProxy
- names: [docker.io/holdfast/repmgr:1]
  containerfile: images/Containerfile
