"""The store plugin for MySQL and MariaDB: standalone, with replicas, as a Galera cluster, or outside Kubernetes."""
