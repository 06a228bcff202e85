Feature: Confirmed data of a website

  When a website confirms an order, a message or a booking, the
  customer closes the page and relies on it. A lost order is noticed
  too late, and an order that is stored twice is paid twice.

  Rule: Everything that was confirmed to a customer is stored exactly once

    @failover @WB-107 @critical @disruptive @needs.web.write @id.75
    Scenario Outline: No confirmed data is missing after a pod of the website <loss>
      Given customers are saving data
      When a pod of the website <loss>
      Then everything that was confirmed to customers is stored exactly once

      Examples: Ways to lose a pod
        | loss                      |
        | is shut down              |
        | is killed without warning |
