# This set-up reuses the embedded cluster's etcd image.
[]
