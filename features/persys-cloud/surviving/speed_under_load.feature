Feature: Speed of the cloud under load

  On a busy day customers order all the time, and the platform runs
  for months without a restart. It must keep up, answer before people
  give up, and free the memory and disk that it has used. Otherwise
  the platform needs more with every workload, until it fails.

  Rule: The platform keeps up with its orders

    @PC-702 @critical @serial @id.365
    Scenario: Twenty orders at the same moment are carried out
      When customers order 20 workloads of all kinds at the same moment
      Then every workload runs exactly once within 60 seconds

    @PC-702 @critical @slow @serial @id.366
    Scenario: Almost all orders of a busy time are carried out
      When customers order 30 workloads of all kinds a minute for 2 minutes
      Then more than 95 % of the workloads of each kind run within 60 seconds
      And more than 10 workloads a minute were started

    @PC-702 @smoke @id.367
    Scenario: Slow repositories do not hold up a web server
      When customers order 8 workloads from slow repositories at the same moment
      And a customer orders a web server
      Then the web server is shown as running within 10 seconds

  Rule: Every page of the gateway answers quickly

    @PC-703 @critical @serial @id.368
    Scenario: All requests are answered within five seconds, and almost all within one second
      When customers make 1000 requests to all pages of the gateway
      Then 100 % of the requests to each page were answered within 5 seconds
      And 95 % of the requests to each page were answered within 1 second

  Rule: A removed workload no longer uses memory or disk space

    @PC-707 @PC-801 @serial @id.369
    Scenario: The platform is as small and as quick after 200 workloads as before
      The memory use may stay up to 20 % above its earlier level.

      Given the metrics of all parts have been read
      When 200 workloads are ordered, print something and are removed
      Then memory, files, threads, disks and records are back at their earlier level within 60 seconds
      And the last orders took at most 20 % longer than the first
      And the number of metrics does not grow with the number of workloads
      And no part has crashed since the installation
