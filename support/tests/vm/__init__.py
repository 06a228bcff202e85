"""The parts of `.ci/vm`, which runs the embedded cluster on Debian 12 with systemd and cgroup v2."""
