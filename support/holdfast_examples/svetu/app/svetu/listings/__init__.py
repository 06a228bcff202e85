"""The listings service: a gRPC server with its own database and search index."""
