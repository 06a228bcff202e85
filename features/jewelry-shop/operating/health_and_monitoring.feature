Feature: Health and monitoring

  An operator who is called at night relies on the status pages, metrics and logs.
  All must be true. A status page that hides a failed database makes the outage
  longer, and so does a metric that misses half of the requests.
  A password in a log lets every reader of that log into the shop.

  Rule: The status pages show a failure within 6 seconds, and the recovery within 30 seconds

    @JS-1001 @smoke @critical @needs.instance_access @id.96
    Scenario: When everything works, every status page says so
      When an operator opens the status pages
      Then every status page says within 3 seconds that everything works

    @JS-1001 @disruptive @needs.instance_access @needs.destructive @id.97
    Scenario Outline: When the <part> does not answer, every status page says so
      When every pod of the <part> hangs for 20 seconds
      Then every status page says within 6 seconds that the <part> is unavailable
      And every status page says within 30 seconds that everything works again

      Examples: Parts that a sale does not need
        | part              |
        | background worker |
        | cache             |

      @destructive
      Examples: Parts that every sale needs
        | part     |
        | database |

  Rule: Metrics and logs show what really happened

    @JS-1002 @serial @needs.instance_access @id.98
    Scenario: Every request and every sale is counted, and none of them twice
      Given "Goldregen" has 40 rings at 750.00 in stock
      When the salesperson opens many pages and makes some sales
      Then the metrics count every request exactly once
      And no counter in the metrics ever goes down

    @JS-1003 @smoke @needs.metrics @id.99
    Scenario: Every pod has current CPU and memory metrics
      Operators need these metrics to see which pod is overloaded.
      Then the CPU and memory metrics of every pod are at most 60 seconds old

    @JS-1004 @id.100
    Scenario: Logs show what happened to a request, and never a password
      Given "Goldregen" has 10 rings at 750.00 in stock
      When the staff sign in, mistype their passwords, sell, and start background jobs
      Then every request can be followed through the logs
      And every log line says what happened, when and where
      And no password and no other secret can be read in the logs
