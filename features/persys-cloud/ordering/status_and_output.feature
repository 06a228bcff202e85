Feature: Status and output of workloads

  Customers cannot look at the servers: status and output
  are all that they have. The status must not say "running"
  too early, or "failed" while the work continues. Otherwise
  customers search for a mistake that they have not made.

  Rule: The status is what has really happened on the server

    @journey @PC-114 @PC-404 @id.348
    Scenario Outline: Status and output show the result of <job>
      When a customer orders <job>
      And another customer orders <other job>
      Then the first order is shown as <status> within 15 seconds
      And customers can read what their jobs have printed within 5 seconds
      And the status showed every change on the server within 4 seconds, and never too early

      @smoke
      Examples: A successful job
        | job                 | status    | other job                     |
        | a job that succeeds | completed | a job that ends with an error |

      Examples: Other results
        | job                           | status    | other job           |
        | a job that ends with an error | failed    | a job that succeeds |
        | a job that prints 5 MB        | completed | a job that succeeds |

    @PC-114 @id.349
    Scenario: The status shows what somebody has done on the server
      Given a web server is running
      When the web server is killed on its server
      Then every workload runs exactly once within 13 seconds
      And the status showed every change on the server within 4 seconds, and never too early

  Rule: Nobody has to wait for a workload that takes long

    @PC-401 @critical @slow @serial @id.350
    Scenario: Slow workloads are accepted at once, and their progress is shown
      Of the 20 workloads, 10 are web servers and 5 are jobs that run for a minute.
      The other 5 come from a repository that takes 30 seconds to download.

      When customers order 20 quick and slow workloads one after the other
      Then every answer comes within 2 seconds
      And every workload runs exactly once within 60 seconds
      And the jobs are shown as completed within 90 seconds
      And the status showed every change on the server within 10 seconds, and never too early

  Rule: The status is right even if the platform looks at its servers only once a minute

    @PC-114 @slow @id.533
    Scenario: A running web server is shown as running
      Given a web server is running
      Then the web server is shown as running within 90 seconds

    @PC-401 @PC-404 @PC-114 @slow @id.534
    Scenario: A long job is accepted at once, and its end and output are shown
      When a customer orders a job that runs for 20 seconds
      Then every answer comes within 2 seconds
      And the list of workloads shows the end and the output of the job within 100 seconds
