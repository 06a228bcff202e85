Feature: Finding the schedulers

  Schedulers come and go, so the gateway asks service discovery, a DNS server, which ones exist.
  Customers must not notice when service discovery fails, or names a scheduler that is gone.
  Only one scheduler may repair at a time, or the schedulers undo each other's work.

  Rule: Service discovery names the schedulers that work

    @PC-302 @PC-303 @smoke @id.307
    Scenario: The gateways use exactly the schedulers that service discovery names
      When a customer orders a web server
      Then service discovery names exactly the schedulers that work within 7 seconds
      And every gateway uses the schedulers from service discovery within 7 seconds

    @self-healing @PC-302 @disruptive @id.308
    Scenario Outline: Service discovery is correct again soon after the leading scheduler <stops or loses its entry>
      When the leading scheduler <stops or loses its entry>
      Then service discovery names exactly the schedulers that work within <limit>

      Examples: Changes
        | stops or loses its entry        | limit     |
        | is shut down                    | 3 seconds |
        | loses its entry in the database | 8 seconds |

  Rule: Customers can order while schedulers come and go

    @failover @self-healing @PC-304 @critical @disruptive @id.309
    Scenario: No order fails when a scheduler crashes
      Given customers are ordering workloads
      When the leading scheduler crashes
      Then every order that was accepted so far runs within 20 seconds after the failure has ended
      And the scheduler is healthy again within 60 seconds
      And customers are served again within 5 seconds
      And no requests fail
      And no order is lost, duplicated, or carried out although it was refused

    @failover @PC-304 @PC-303 @disruptive @id.310
    Scenario: Customers keep ordering while all schedulers are replaced
      Given customers are ordering workloads
      When every scheduler is replaced, one after the other
      Then every gateway uses the schedulers from service discovery within 7 seconds
      And customers are served again within 5 seconds
      And no requests fail
      And no order is lost, duplicated, or carried out although it was refused

  Rule: Only one scheduler repairs at a time

    @failover @PC-305 @id.311
    Scenario: All schedulers and the database agree who leads
      Given a web server is running
      Then exactly one scheduler leads in each of 100 checks

    @failover @PC-305 @PC-302 @critical @disruptive @id.312
    Scenario: A leader that wakes up again does not repair what its successor has repaired
      The web server is stopped while the leading scheduler hangs.

      Given a web server is running
      When the leading scheduler hangs for up to 10 seconds
      And the web server is stopped on its server
      Then another scheduler leads within 6 seconds
      And service discovery names exactly the schedulers that work within 8 seconds
      And every workload runs exactly once within 13 seconds
      And the web server is not repaired a second time after the failure has ended

  Rule: Without service discovery the gateway uses the configured address

    @failover @PC-306 @critical @disruptive @needs.destructive @id.313
    Scenario: Customers keep ordering at new schedulers while the DNS server is down
      Given customers are ordering workloads
      When the DNS server is stopped
      And every scheduler is replaced, one after the other
      Then every gateway uses the configured address within 7 seconds
      When the DNS server works again
      Then every gateway uses the schedulers from service discovery within 7 seconds
      And customers are served again within 5 seconds
      And no order is lost, duplicated, or carried out although it was refused

    @failover @PC-306 @disruptive @id.314
    Scenario: Customers keep ordering while the DNS server answers but knows no names
      Given customers are ordering workloads
      When the DNS server forgets every name
      Then every gateway uses the configured address within 25 seconds
      When the DNS server works again
      Then every gateway uses the schedulers from service discovery within 7 seconds
      And customers are served again within 5 seconds
      And no order is lost, duplicated, or carried out although it was refused

    @PC-306 @disruptive @needs.destructive @id.315
    Scenario: A gateway that knows no scheduler at all says so and stays up
      Given customers are ordering workloads
      When the gateway loses its configured address
      And every pod of the DNS server is stopped for 8 seconds
      Then orders during the failure were refused with the reason
      And every order had an answer within 5 seconds
      And no pod of the gateway has restarted

    @failover @PC-306 @disruptive @needs.destructive @id.522
    Scenario: A gateway that starts while the DNS server is down uses the configured address
      When the DNS server is stopped
      And every gateway is replaced, one after the other
      Then every gateway uses the configured address within 7 seconds
