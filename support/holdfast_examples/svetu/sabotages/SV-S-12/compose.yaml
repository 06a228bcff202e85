# The listings database is one release behind the service that uses it.
services:
  listings-migration: {environment: {MIGRATE_UPTO: "003"}}
