Feature: Stock reports

  The manager orders new goods after reading the stock report. A report takes longer
  than anybody waits for a page, so the report worker makes it in the background.
  When a report never comes, or is marked as finished but is empty, the manager
  orders nothing and the store runs out of goods.

  Rule: A report is finished within a minute, once and with the right numbers

    Background:
      Given a product is in stock

    @journey @HD-181 @smoke @critical @id.226
    Scenario: A report has the right numbers
      When the manager orders a stock report
      Then the report is finished with the right numbers within 60 seconds

    @HD-181 @id.227
    Scenario Outline: A report with <mistake> is refused
      When the manager orders a stock report with <mistake>
      Then the request is refused because it contains a mistake

      Examples: Mistakes
        | mistake                 |
        | an end before its start |
        | an unknown report type  |

    @self-healing @HD-183 @disruptive @needs.fault_proxy @id.228
    Scenario: A report is finished once, even when its worker is killed
      Given the report worker is busy with a stock report
      When a pod of the report worker is killed without warning
      Then the report is finished with the right numbers within 60 seconds

  Rule: A report that cannot be made is marked as failed, with the reason

    @HD-182 @disruptive @needs.fault_proxy @id.229
    Scenario: Without the stock service a report fails, and the next one succeeds
      Given a product is in stock
      When the stock service fails for up to 30 seconds
      And the manager orders a stock report
      Then the report is marked as failed within 60 seconds because of the stock service
      When the manager orders a stock report after the failure has ended
      Then the report is finished with the right numbers within 60 seconds

    @HD-182 @disruptive @needs.destructive @id.474
    Scenario: A report fails while the stock service is stopped
      When every pod of the stock service is stopped for up to 60 seconds
      And the manager orders a stock report
      Then the report is marked as failed within 60 seconds, with an error
