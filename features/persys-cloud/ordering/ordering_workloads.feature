Feature: Ordering workloads

  A customer's journey begins with an order for a workload, which is a program
  such as a web server. The gateway receives the order, a scheduler chooses a
  server, and the agent on that server starts the workload. Customers pay for
  each accepted order, so it must be carried out exactly once.

  Rule: An order becomes exactly the workload that was ordered

    @journey @PC-111 @smoke @critical @id.335
    Scenario: A web server serves its page within ten seconds
      When a customer orders a web server
      Then every answer comes within 2 seconds
      And every workload runs exactly once within 10 seconds

    @journey @PC-112 @id.336
    Scenario: A workload gets every setting of its order, and no other
      When a customer orders a web server with its own command, variables, volume and size
      Then every workload runs exactly once within 10 seconds
      And the workload has exactly the settings that were ordered

    @PC-112 @id.337
    Scenario: A job that takes more memory than was ordered fails, and disturbs no other workload
      Given workloads are running on every server
      When a customer orders a job that takes more memory than was ordered
      Then the workload is shown as failed within 30 seconds
      And for 2 seconds the other workloads are not disturbed

    @journey @PC-119 @PC-114 @id.338
    Scenario Outline: A customer can run <a kind of workload>
      When a customer orders <a kind of workload>
      Then every workload runs exactly once within 60 seconds
      And the status showed every change on the server within 4 seconds, and never too early

      Examples: Kinds of workloads
        | a kind of workload              |
        | the services of a compose file  |
        | the main branch of a repository |
        | another branch of a repository  |

    @PC-119 @id.339
    Scenario: Services are not shown as running while one of them cannot start
      When a customer orders two services of which one cannot start
      Then the workload is shown as failed within 60 seconds
      And the status showed every change on the server within 4 seconds, and never too early

  Rule: A workload is started once, however often it is ordered

    @PC-117 @critical @id.340
    Scenario: The same order at all schedulers at once starts one workload
      When a customer sends one order ten times at once to all schedulers, and again later
      Then the workload was started exactly once
      And every workload runs exactly once within 10 seconds

    @PC-117 @id.341
    Scenario: Another order under the same id does not replace the first
      Given a web server is running
      When a customer sends a different order with the same id
      Then the request is refused because another order has this id
      And nothing stored has changed
      And for 2 seconds the other workloads are not disturbed

  Rule: Customers decide when a workload runs, and when it is removed

    @journey @PC-118 @PC-114 @id.342
    Scenario: A stopped workload serves on the same port when it is started again
      Given a web server is running
      When the customer stops the web server
      Then the web server is shown as stopped within 15 seconds
      When the customer starts the web server
      Then every workload runs exactly once within 15 seconds
      And the status showed every change on the server within 4 seconds, and never too early

    @journey @PC-118 @PC-652 @id.343
    Scenario: The port and the capacity of a removed workload can be ordered again
      Given a web server that takes most of a server is running
      When the customer removes the web server
      Then nothing of the removed workload is left within 15 seconds
      When a customer orders the same port and the same share of the server again
      Then every workload runs exactly once within 15 seconds

    @PC-118 @PC-114 @id.344
    Scenario: A removed workload is treated like one that never existed
      Given a web server is running
      When the customer removes the web server
      Then nothing of the removed workload is left within 15 seconds
      And the status showed every change on the server within 4 seconds, and never too early
      When a customer tries to see, start and remove workloads that are not there
      Then each of these requests is refused because there is no such workload
      And nothing stored has changed

  Rule: Customers can order every kind of workload, and learn its id

    @PC-111 @id.530
    Scenario: The answer to an order names the workload
      When a customer orders a web server
      Then the answer contains the id of the workload

    @PC-119 @id.531
    Scenario Outline: An order for <an application> is carried out
      When a customer orders <an application>
      Then every workload runs exactly once within 60 seconds

      Examples: Applications
        | an application                  |
        | the services of a compose file  |
        | the main branch of a repository |
