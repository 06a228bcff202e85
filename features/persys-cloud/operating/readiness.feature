Feature: Readiness of the cloud

  The operator opens the platform to customers when all its parts say that they
  are ready. A part that only looks ready loses orders. A part that is not
  ready must say what is missing, or the operator has to search for an hour.

  Rule: Every part is there and really answers

    @PC-101 @smoke @critical @id.300
    Scenario: Every part of the cloud answers a real request
      When the operator sends test requests to every part of the cloud
      Then every part of the cloud answers without an error
      And every answer comes within 5 seconds

    @PC-101 @id.301
    Scenario: Every part of the cloud has run since it was installed
      The parts include the gateway, the schedulers, the agent on each server, the database and the DNS server.

      Then every part was running within 3 minutes after the installation
      And no part has crashed since the installation

  Rule: A part that cannot work says what is missing

    @PC-101 @disruptive @needs.destructive @id.302
    Scenario: A scheduler that starts without the database is not ready
      When every pod of the database is stopped for up to 50 seconds
      And one scheduler is replaced
      Then only the new scheduler is not ready, and it names what is missing
      And every part is ready again within 15 seconds after the failure has ended

    @PC-101 @disruptive @id.303
    Scenario: An agent without its container engine is not ready
      Given a web server is running
      When the container engine of this server hangs for up to 40 seconds
      Then only the agent of this server is not ready, and it names what is missing
      And every part is ready again within 15 seconds after the failure has ended

  Rule: The platform knows its servers as they are

    @PC-105 @smoke @id.304
    Scenario: Each server is listed with its real size and labels
      When the operator asks the gateway for the list of servers
      Then each server is listed once as active, with its real address, processors, memory and labels

    @PC-105 @id.305
    Scenario: A server cannot register without its address and size
      When a server registers once for each of these mistakes:
        | mistake       |
        | no address    |
        | no size       |
        | no processors |
      Then each of these requests is refused because it contains a mistake
      And nothing stored has changed
      And a correct request of the same kind is accepted

    @PC-105 @id.306
    Scenario: A heartbeat from an unknown server is refused
      When a caller sends the heartbeat of a server that has never registered
      Then the request is refused because there is no such server
      And nothing stored has changed
      And a correct request of the same kind is accepted
