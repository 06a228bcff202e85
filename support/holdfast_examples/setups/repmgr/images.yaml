- common: [fault-proxy]   # for its HAProxy
- names: [localhost/holdfast/repmgr:1]
  containerfile: images/Containerfile
