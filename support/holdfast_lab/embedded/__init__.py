"""The embedded provider: Kubernetes on a bare Debian host, with podman containers as nodes, set up by kubeadm."""
