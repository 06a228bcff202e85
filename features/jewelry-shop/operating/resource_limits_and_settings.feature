Feature: Resource limits and settings

  The system gets a fixed share of the cluster, called its quota: enough for its
  busiest day, and not so much that other teams have too little. It also needs all
  of its settings and passwords. A missing one is often noticed only when a pod
  restarts, and then the shop cannot sell.

  Rule: The system gets its quota of CPU, memory and storage, and no more

    @JS-1051 @smoke @id.110
    Scenario: The system's quota is set and enforced
      Then the system has the quota that the profile lists, which in the example is:
        | pods | CPU cores | memory in GiB | storage in GiB |
        | 30   | 20        | 6             | 5              |

    @JS-1051 @id.111
    Scenario Outline: A pod that needs <too much> is refused
      When a pod that needs <too much> is started
      Then the request is refused because it needs too much
      And the refused pod does not exist

      Examples: Needs above a limit
        | too much                            |
        | more memory than one pod may have   |
        | more CPU time than one pod may have |
        | more than the whole system may have |

    @JS-1051 @id.112
    Scenario: A pod that does not say what it needs gets the default limits
      When a pod that does not say what it needs is started
      Then the pod gets the profile's limits, in the example 20 % of a CPU core and 128 MiB of memory

    @JS-1052 @id.113
    Scenario: The quota is large enough for the busiest day
      On that day the application runs with its maximum number of pods.
      There must also be room to update every part at the same time.

      Then at least 10 % of every resource quota is left at the system's maximum size

  Rule: Every setting and every password is there, and in use

    @JS-1053 @smoke @id.114
    Scenario: Every setting and password is there, and none is easy to guess
      A placeholder is an example value that nobody has replaced, such as "changeme".

      Then no required setting or password is missing, too short or a placeholder
      And the key that protects sign-ins has at least 50 characters
      And no password and no other secret can be read in the settings

    @JS-1053 @needs.exec @id.115
    Scenario: Every pod works with the current settings and passwords
      Then every pod uses the current passwords
      And every pod uses the current settings
      And every pod uses the installed version
