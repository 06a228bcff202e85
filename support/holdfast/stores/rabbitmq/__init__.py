"""The store plugin for RabbitMQ: a single server or a cluster, with quorum or classic queues."""
