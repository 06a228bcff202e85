# The image is the etcd of the embedded cluster itself.
[]
