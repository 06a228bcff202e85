#!/bin/sh
# Runs CoreDNS 1.8 on kubeadm's Corefile, without the cache plugin's `disable` lines, which it does not know.
set -e
sed '/^ *disable /d' /etc/coredns/Corefile > /dev/shm/Corefile
exec /usr/bin/coredns -conf /dev/shm/Corefile
