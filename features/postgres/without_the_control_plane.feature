@failover @on-request @needs.postgres.failover
Feature: A database that cannot reach Kubernetes

  The Kubernetes API manages the cluster, and is sometimes down or overloaded. Running pods
  are not affected by that. But many databases use the API to agree on their primary, and
  stop accepting writes without it, although all their servers are healthy.

  Rule: A database keeps working when all its servers lose access to the Kubernetes API

    @PG-118 @disruptive @needs.node_agent @needs.destructive @id.25
    Scenario: The database keeps accepting writes while it cannot reach the Kubernetes API
      Given data is being saved in the database all the time
      When every database server loses access to the Kubernetes API for 60 seconds
      Then the downtime is less than 5 seconds
      And the database is healthy again within 120 seconds
      And the data that the database has confirmed is still there
