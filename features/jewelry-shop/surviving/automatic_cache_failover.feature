@failover
Feature: Baskets and sign-ins survive the loss of a cache server

  The cache holds sign-ins, background jobs and parked baskets, which are sales that a salesperson
  has saved for later. It has three servers: a primary and two replicas. When the primary is lost,
  a replica takes over within seconds. Otherwise everybody at the tills would have to sign in
  and type every basket again, while customers wait.

  Rule: In normal operation the cache has exactly one primary

    @JS-601 @smoke @critical @id.148
    Scenario: All cache servers agree on which one is the primary
      Two primaries would each hold different baskets and sign-ins.
      Then the cache has exactly one primary
      And the cache has 2 replicas that follow the primary

    @JS-601 @id.149
    Scenario: A parked basket is kept on the primary cache server
      Given the shop "Goldregen" is open
      When the salesperson parks a basket
      Then the basket is stored on the primary cache server

  Rule: The cache loses nothing that it has confirmed

    @JS-602 @critical @disruptive @id.150
    Scenario Outline: The cache works again soon after its primary <loss>
      Given data is being saved in the cache all the time
      When the primary cache server <loss>
      Then the cache accepts writes again within 30 seconds
      And the data that the cache has confirmed is still there

      Examples: Ways to lose the primary
        | loss                      |
        | crashes                   |
        | is killed without warning |

    @self-healing @JS-701 @critical @disruptive @id.151
    Scenario: A parked basket survives the loss of each cache server in turn
      The next server is lost as soon as the one before it is back.

      Given the shop "Goldregen" is open
      And a parked basket is kept on every cache server
      When every cache server is lost, one after the other
      Then the cache is healthy again within 60 seconds
      And the parked basket is still there

    @JS-607 @disruptive @id.152
    Scenario: Without its replicas the cache soon refuses writes
      Given data is being saved in the cache all the time
      When every replica of the cache hangs for 10 seconds
      Then the cache refuses writes within 5 seconds
      And the cache accepts writes again within 30 seconds

    @self-healing @JS-604 @disruptive @id.153
    Scenario: A former primary of the cache restarts as a replica, and never as a second primary
      When a former primary of the cache is killed without warning
      Then there was never more than one primary cache server
      And the cache is healthy again within 60 seconds

  Rule: Sales continue and sign-ins are kept when the cache does not answer

    A sale needs only the database, so the application must not wait long for the cache.

    @JS-603 @JS-605 @critical @disruptive @id.154
    Scenario: Sales continue while another cache server takes over
      Given customers are buying
      When the primary cache server hangs for 20 seconds
      Then a new primary cache server is elected within 10 seconds
      And the cache is healthy again within 60 seconds
      And no requests fail
      And 95 % of the served customers waited at most 2 seconds
      And no pod of the application was taken out of service

    @JS-605 @disruptive @needs.destructive @id.155
    Scenario: Sales continue while the whole cache is down
      Given customers are buying
      When every cache server hangs for 20 seconds
      Then no requests fail
      And 95 % of the served customers waited at most 2 seconds
      And no pod of the application was taken out of service

    @JS-606 @disruptive @id.156
    Scenario: Nobody has to sign in again when the primary cache server does not answer
      Given the owner of "Goldregen" is signed in on the website
      When the primary cache server hangs for 30 seconds
      Then the owner is recognised within 12 seconds
      And the sign-in is still there

    @JS-608 @disruptive @id.157
    Scenario: Background jobs are finished exactly once when the primary cache server does not answer
      Given the owner of "Goldregen" keeps ordering valuations of the stock
      When the primary cache server hangs for 20 seconds
      Then every accepted valuation is finished exactly once within 45 seconds
