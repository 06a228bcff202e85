@self-healing
Feature: Self-healing application

  Every part of the shop runs in one or more pods. The proxy receives the customers' requests, the
  application answers them, and Sentinel monitors the cache. A pod can fail at any time, even on the
  Saturday before Christmas. It is replaced automatically, and customers hardly notice.
  If somebody had to come and repair the shop, every sale until then would be lost.

  Rule: A lost pod is replaced by a working one

    @JS-801 @disruptive @id.180
    Scenario Outline: A pod of the <part> that was shut down is replaced within <limit>
      When a pod of the <part> is shut down
      Then the <part> is healthy again within <limit>

      Examples: Parts
        | part              | limit      |
        | application       | 60 seconds |
        | proxy             | 60 seconds |
        | background worker | 90 seconds |
        | scheduler         | 60 seconds |
        | Sentinel          | 60 seconds |

    @failover @JS-803 @disruptive @needs.instance_access @id.181
    Scenario: A pod that hangs is restarted while the others serve the customers
      Given customers are looking at goods at every pod
      When a pod of the application hangs
      Then the hanging pod receives no more requests after 8 seconds
      And the application is healthy again within 60 seconds
      And no requests to the other pods fail

  Rule: Customers hardly notice when a pod is lost

    @failover @JS-802 @critical @disruptive @needs.ingress @id.182
    Scenario: No customer notices a planned restart
      Given customers are looking at goods
      When a pod of the application is shut down
      And a pod of the proxy is shut down
      Then no requests fail

    @failover @JS-802 @disruptive @needs.ingress @id.183
    Scenario: Hardly any customer notices when a pod is killed
      Given customers are looking at goods
      When a pod of the application is killed without warning
      And a pod of the proxy is killed without warning
      Then at most 1 % of requests fail
      And the shop is never down for longer than 1 second

    @JS-805 @disruptive @needs.evict @needs.ingress @id.184
    Scenario: Maintenance may stop only one pod of each part at a time
      Given customers are looking and buying
      When maintenance tries to stop two pods of the same service at once
      Then the second pod keeps running until the first one is replaced
      And no requests fail

    @failover @JS-806 @destructive @needs.nodes.3 @needs.node_power @needs.ingress @needs.destructive @id.185
    Scenario: When one node is lost, the others serve the customers
      Given a pod of every part runs on a node that may be switched off
      And customers are buying
      When this node loses its power
      Then every part that stores no data runs on another node
      And customers can buy again within 60 seconds
      When this node gets its power back
      Then the whole system is healthy again within 120 seconds

  Rule: When its database is down, the shop says so, keeps running, and sells again as soon as it is back

    Background:
      Given customers are buying

    @JS-804 @critical @destructive @needs.destructive @id.186
    Scenario: Customers are told when the database is down, and can buy as soon as it is back
      Given the health of every pod of the application is being monitored
      When every database server hangs for 40 seconds
      Then every pod reports within 12 seconds that the database is unavailable
      And customers who cannot buy are told so within 12 seconds
      And customers can buy again within 10 seconds after the database is back
      And no pod of the application has restarted

    @JS-804 @destructive @needs.network_policies @needs.destructive @id.187
    Scenario: Customers are told when the connection to the database is lost, and can buy as soon as it is back
      Given the health of every pod of the application is being monitored
      When the application is cut off from the database for 30 seconds
      Then every pod reports within 12 seconds that the database is unavailable
      And customers who cannot buy are told so within 12 seconds
      And customers can buy again within 10 seconds after the connection is back
      And no pod of the application has restarted
