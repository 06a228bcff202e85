"""The store plugin for MongoDB, as a standalone server or a replica set."""
