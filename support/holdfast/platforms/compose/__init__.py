"""The Docker Compose platform. `docker.py` reaches the daemon, and `project.py` reads a project's containers."""
