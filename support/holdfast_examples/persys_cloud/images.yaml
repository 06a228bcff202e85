# The example's image. The test platform provides the images of etcd and CoreDNS.
- names: [localhost/holdfast/persys-cloud:1]
  containerfile: images/Containerfile
  files:
    app: app
    complex-app: images/complex-app
    containers.conf: images/containers.conf
    engine-start: images/engine-start.sh
    pack_workloads.py: images/pack_workloads.py
    storage.conf: images/storage.conf
    workloads: images/workloads
  requirements: requirements.txt
