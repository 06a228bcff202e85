"""The annotations by which node autoscalers leave a pod, and with it its node, alone."""

KEEP_POD = {"cluster-autoscaler.kubernetes.io/safe-to-evict": "false", "karpenter.sh/do-not-disrupt": "true"}
