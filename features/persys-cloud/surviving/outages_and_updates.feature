Feature: Outages and updates of the cloud

  Servers stop answering, networks fail, the database is lost, and new versions come every week. Whatever happens, a
  customer who was told "accepted" gets the workload exactly once, and one who was told "no" is not billed for it.
  "This server" is the server that is cut off. "The other workloads" are those that were running
  before the failure, and have no reason to move.

  Rule: The workloads of a lost server move, and none runs twice afterwards

    @failover @PC-509 @PC-654 @PC-401 @critical @disruptive @id.351
    Scenario: An unreachable server loses its workloads, gets no new ones, and keeps no duplicate
      One workload of this server fits no other server, so it cannot move.
      The last step ends the failure: it connects the server again, and then counts the workloads.

      Given workloads are running on every server
      When one of the servers is cut off from the schedulers
      Then this server is shown as inactive within 10 seconds
      And the workloads of this server run on other servers within 26 seconds
      When customers order 4 web servers one after the other
      And a customer orders a workload for this server
      Then the last request is refused because no server has what the workload needs
      And the refusal says for each server what is missing
      But the web servers are shown as running within 10 seconds
      And every workload runs exactly once within 15 seconds after the failure has ended

    @failover @PC-509 @disruptive @id.352
    Scenario: No workload moves when a server is unreachable for a moment
      Given workloads are running on every server
      When one of the servers is cut off from the schedulers for 3 seconds
      Then for 10 seconds the other workloads are not disturbed

  Rule: In a network failure every customer has an answer in time

    @self-healing @PC-621 @critical @disruptive @id.353
    Scenario Outline: No order is lost or duplicated while <something fails>
      Given a web server is running
      And customers are ordering workloads
      When <something fails> for <time>
      Then every order that was accepted so far runs within 20 seconds after the failure has ended
      And customers are served again within 10 seconds after the failure has ended
      And every order had an answer within 5 seconds
      And no order is lost, duplicated, or carried out although it was refused

      Examples: A hanging scheduler and a network failure
        | something fails                      | time       |
        | the leading scheduler hangs          | 10 seconds |
        | the connection to this server is cut | 20 seconds |

  Rule: Workloads and accepted orders survive an outage of the database

    @self-healing @PC-623 @PC-509 @critical @disruptive @needs.destructive @id.354
    Scenario: Workloads keep running while the database is down, and no order is lost
      Given workloads are running on every server
      And customers are ordering workloads
      When every pod of the database is stopped for 20 seconds
      Then for 10 seconds the other workloads are not disturbed
      And every order that was accepted so far runs within 35 seconds after the failure has ended
      And customers are served again within 15 seconds after the failure has ended
      And orders during the failure were refused with the reason
      And every order had an answer within 5 seconds
      When every scheduler is replaced at once
      Then no order is lost, duplicated, or carried out although it was refused

    @self-healing @PC-623 @PC-509 @disruptive @id.355
    Scenario: No accepted order is lost when the database is killed
      Given workloads are running on every server
      And customers are ordering workloads
      When a pod of the database is killed without warning
      Then customers are served again within 15 seconds
      And every order had an answer within 5 seconds
      And no order is lost, duplicated, or carried out although it was refused
      And for 2 seconds the other workloads are not disturbed

  Rule: Customers do not notice a new version

    @PC-710 @disruptive @id.356
    Scenario: New versions of gateway and scheduler are deployed without one failed request
      Some customers reconnect for each request, some keep their connection open, and some send their orders slowly.

      Given customers are reading and ordering workloads, some over long-lived or slow connections
      When a new version of the gateway is deployed
      Then the deployment is complete within 2 minutes
      When a new version of the scheduler is deployed
      Then the deployment is complete within 2 minutes
      And no requests fail

  Rule: No order is lost while one part cannot reach the next

    @self-healing @PC-509 @disruptive @id.535
    Scenario: No order is lost or duplicated while an agent hangs
      Given a web server is running
      And customers are ordering workloads
      When the agent of this server hangs for 10 seconds
      Then every order that was accepted so far runs within 20 seconds after the failure has ended
      And every order had an answer within 5 seconds
      And no order is lost, duplicated, or carried out although it was refused

    @self-healing @PC-621 @disruptive @needs.destructive @id.536
    Scenario: Customers have an answer in time while the gateway cannot reach the schedulers
      Given customers are ordering workloads
      When every pod of the gateway is cut off from the scheduler for 10 seconds
      Then customers are served again within 10 seconds after the failure has ended
      And no order is lost, duplicated, or carried out although it was refused
      And every order had an answer within 5 seconds
