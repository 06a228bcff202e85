#!/bin/sh
# Runs CoreDNS 1.8 on kubeadm's Corefile, without the cache. kubeadm disables it for the cluster's own names, in words
# that this version does not know, and no other name can be resolved here.
set -e
sed '/^ *cache .*{/,/}/d' /etc/coredns/Corefile > /dev/shm/Corefile
exec /usr/bin/coredns -conf /dev/shm/Corefile
