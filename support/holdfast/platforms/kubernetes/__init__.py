"""What Kubernetes answers as a platform. `runner/kubernetes_platform.py` joins these parts with the frame of a run."""
