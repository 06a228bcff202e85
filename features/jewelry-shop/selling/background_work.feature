Feature: Background work

  Jobs that take too long for a waiting customer go to background workers: receipts,
  gold prices, and valuations, which calculate what the stock is worth. Nobody watches
  these jobs, so each must finish by itself, once and in time. Otherwise the customer
  is the first to notice that a receipt is missing.

  Rule: Background work is finished in time and exactly once, whatever happens to a worker

    @journey @JS-401 @smoke @critical @id.116
    Scenario: A valuation of the stock is finished with the right sum
      Given "Goldregen" has 12 kinds of rings in stock
      When the owner orders a valuation of the stock
      Then the valuation is finished with the right sum within 15 seconds
      And every kind of ring was valued exactly once

    @journey @JS-402 @id.117
    Scenario: Every sale gets exactly one receipt and counts once in the total of the day
      Given "Goldregen" has 40 rings at 750.00 in stock
      When the salesperson makes 12 sales
      Then every sale has exactly one receipt within 10 seconds
      And the total of the day is right within 10 seconds
      And receipts and total stay the same afterwards

    @self-healing @JS-403 @critical @disruptive @id.118
    Scenario Outline: A valuation is finished once, even when <worker> is killed without warning
      Given "Goldregen" has 12 kinds of rings in stock
      And a background worker is busy with a long valuation of the stock
      When <worker> is killed without warning
      Then the valuation is finished with the right sum within 50 seconds
      And every kind of ring was valued exactly once

      Examples: What is killed
        | worker                                    |
        | the busy background worker                |
        | one process of the busy background worker |

    @self-healing @JS-405 @disruptive @id.119
    Scenario: A background worker that hangs is restarted, and the others keep working
      Given the owner of "Goldregen" keeps ordering valuations of the stock
      When a background worker hangs
      Then the background worker is healthy again within 90 seconds
      And the other workers continued without losing a valuation

  Rule: The gold price is updated regularly, and the updates soon continue after a failure

    @JS-404 @id.120
    Scenario: The gold price is updated exactly once every 10 seconds
      Given the shop "Goldregen" is open
      Then the gold price never gets older than 20 seconds
      And the gold price is updated exactly once every 10 seconds

    @self-healing @JS-404 @disruptive @id.121
    Scenario: The gold price is up to date again soon after its scheduler was shut down
      Given the shop "Goldregen" is open
      When a pod of the scheduler is shut down
      Then the gold price is refreshed within 40 seconds
      And the gold price never gets older than 20 seconds
      And at most 3 updates of the gold price were missed

  Rule: Background workers can receive jobs

    @JS-401 @id.478
    Scenario: Every background worker is connected to its queue
      Then every background worker is connected to its queue in the cache
