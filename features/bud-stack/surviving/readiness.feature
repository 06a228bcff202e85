Feature: Readiness of the platform for models

  Six services, a database and a cache work together. One service, the simulator, calculates which clusters fit a
  model. An operator needs one check that names the broken part, because a status page can be green by mistake.

  Rule: One check says whether every part really works

    @BS-602 @smoke @critical @id.439
    Scenario: Every part of the platform answers a real request
      When the operator runs the health check of the platform
      Then the health check shows within 60 seconds that every part works

    @BS-602 @disruptive @needs.fault_proxy @id.440
    Scenario: When two parts fail, the health check names both
      The status pages of both parts stay green meanwhile.

      When the simulator fails for up to 30 seconds
      And the usage service fails for up to 30 seconds
      And the operator runs the health check of the platform
      Then the health check names the simulator and the usage service, and nothing else

  Rule: The Dapr sidecars of the services work

    @BS-346 @id.441
    Scenario: Every sidecar is healthy, has its components, and shares stored values
      A Dapr sidecar is a helper program beside a service. Its components store values and pass on messages by topic.
      The example profile lists the components "messages" and "state", and the topic "budAppMessages".

      When the operator stores a value through one sidecar, and checks every sidecar
      Then the sidecars are healthy, share the value, and have the components and topics that the profile lists
      And every answer comes within 3 seconds

  Rule: Every service and store can be reached

    @BS-602 @needs.redis @id.585
    Scenario: Every service answers on its port, the database has its tables, and the cache keeps a value
      When the operator checks the connections to the services, the database and the cache
      Then the health check shows within 60 seconds that every part works
