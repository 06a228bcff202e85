@self-healing
Feature: Self-healing workloads

  Programs crash, and people sometimes remove the wrong program from a server. Customers
  pay for a workload that runs, so the platform brings it back by itself within seconds. It
  must leave healthy workloads alone, because an unnecessary repair also causes an outage.

  Rule: A lost workload comes back as it was

    @PC-501 @PC-112 @critical @id.357
    Scenario Outline: A workload that was <stopped, killed or deleted> on its server runs again
      Given a web server with its own command, variables, volume and size is running
      When the web server is <stopped, killed or deleted> on its server
      Then every workload runs exactly once within 13 seconds
      And the port of the web server has answered again within 13 seconds
      And the platform has repaired the web server exactly once
      And the workload has exactly the settings that were ordered

      @smoke
      Examples: The usual loss
        | stopped, killed or deleted |
        | stopped                    |

      Examples: Other losses
        | stopped, killed or deleted |
        | killed                     |
        | deleted                    |

    @PC-501 @PC-112 @id.358
    Scenario: The files of a workload survive its repair
      Given a web server with its own command, variables, volume and size is running
      And the web server has written a file into its volume
      When the web server is deleted on its server
      Then every workload runs exactly once within 13 seconds
      And the volume of the web server still holds the file

    @PC-506 @serial @id.359
    Scenario: The statistics count each repair, and nothing else
      Given workloads are running on every server
      When one workload is stopped, one killed and one deleted on its server
      Then every workload runs exactly once within 13 seconds
      And the repair statistics have risen by exactly these repairs

    @PC-508 @critical @disruptive @id.360
    Scenario Outline: All workloads of a busy server run again after <something fails>
      Given workloads are running on every server
      And this server runs three more workloads, and is fetching eleven from a slow repository
      When <something fails>
      Then every workload runs exactly once within 60 seconds
      And for 2 seconds the other workloads are not disturbed

      Examples: Restarts
        | something fails                             |
        | the agent of this server crashes            |
        | the container engine of this server crashes |
        | this server is replaced                     |

  Rule: What needs no repair is left alone

    @PC-503 @id.361
    Scenario: Only the lost workload is repaired
      Given a web server is running
      And this server also has a healthy, a stopped and a finished workload
      And this server runs a program with a similar name that the platform did not start
      When the web server is killed on its server
      Then for 10 seconds the other workloads are not disturbed
      And every workload runs exactly once within 13 seconds

    @PC-503 @disruptive @id.362
    Scenario: Removing a workload or restarting the agent disturbs no other workload
      Given a web server is running
      And this server also has a healthy, a stopped and a finished workload
      And this server runs a program with a similar name that the platform did not start
      When the customer removes the web server
      Then nothing of the removed workload is left within 15 seconds
      When the agent of this server crashes
      Then for 10 seconds the other workloads are not disturbed

  Rule: The platform gives up on a workload that cannot run, and says why

    @PC-505 @slow @id.363
    Scenario Outline: The platform gives up on <a missing image or branch>
      The platform tries three times to fetch an image. Any other workload gets a first attempt and five repairs.

      When a customer orders <a missing image or branch>
      And another customer orders a web server
      Then the web server runs exactly once within 10 seconds
      And the first order is shown as failed within 60 seconds
      And the failed workload was tried <attempts> times, with growing pauses

      Examples: What cannot be fetched
        | a missing image or branch    | attempts |
        | an image that does not exist | 3        |
        | a branch that does not exist | 6        |

    @PC-505 @slow @id.364
    Scenario: A program that always crashes is tried again only when its customer asks
      When a customer orders a program that crashes at once
      Then the workload is shown as failed within 60 seconds
      And the failed workload was tried 6 times, with growing pauses
      And for 20 seconds the failed workload is not tried again
      When the customer starts the failed workload
      Then the failed workload is tried again within 15 seconds

    @PC-505 @slow @id.537
    Scenario: A missing image is shown, and holds up no other workload
      When a customer orders an image that does not exist
      And another customer orders a web server
      Then the web server runs exactly once within 10 seconds
      And the list of workloads shows that the first order cannot run within 90 seconds

  Rule: A lost workload comes back even if the platform repairs only every two minutes

    @PC-501 @PC-503 @PC-506 @slow @id.538
    Scenario Outline: Only the workload that was <stopped or deleted> is repaired in the next cycle
      Given workloads are running on every server
      And this server runs a program with a similar name that the platform did not start
      When the web server is <stopped or deleted> on its server
      Then every workload runs exactly once within 150 seconds
      And the list of workloads shows a successful repair of the web server within 160 seconds
      And for 2 seconds the other workloads are not disturbed

      Examples: Losses
        | stopped or deleted |
        | stopped            |
        | deleted            |
