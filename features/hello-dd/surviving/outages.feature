@self-healing
Feature: The store stays open without one of its services

  A service can stop for maintenance, by mistake, or because its node fails. Pages then show what the other services
  know, and the store confirms no order that it cannot check. When the service is back, the store uses it by itself.

  Rule: Without the stock or the price service the store shows what it still knows

    Background:
      Given a product is in stock
      And customers are buying

    @HD-341 @critical @disruptive @needs.destructive @id.243
    Scenario Outline: Customers still see pages without the <service>, and can order again when it is back
      When every pod of the <service> is stopped for 15 seconds
      And a customer opens the page of the product
      Then the right <value> is shown, and the other value is marked as missing
      And every answer comes within 2 seconds
      And customers can buy again within 30 seconds after the failure has ended
      And every confirmed sale is stored exactly once

      Examples: What is stopped
        | service       | value |
        | stock service | price |
        | price service | stock |

  Rule: Pages are complete again when a stopped service is back

    @HD-341 @HD-124 @disruptive @needs.destructive @id.244
    Scenario: Pages show the price while the stock service is stopped, and the stock when it is back
      Given a product is in stock
      And customers are looking at goods
      When every pod of the stock service is stopped for 15 seconds
      And a customer opens the page of the product
      Then the right price is shown, and the other value is marked as missing
      And every answer comes within 2 seconds
      And customers are served again within 30 seconds after the failure has ended

  Rule: No confirmed order is lost when the database fails, and the store recovers by itself

    Background:
      Given customers are buying

    @HD-343 @critical @disruptive @id.245
    Scenario: Customers can buy again soon after the database crashes
      When the database crashes
      Then customers can buy again within 60 seconds
      And every confirmed sale is stored exactly once
      And no pod of the gateway has restarted

    @HD-343 @disruptive @needs.destructive @id.246
    Scenario: Services that cannot work without the database get no more requests
      When every pod of the database is stopped for 20 seconds
      Then the stock service is taken out of service within 10 seconds
      And the price service is taken out of service within 10 seconds
      And customers can buy again within 60 seconds after the failure has ended
      And every confirmed sale is stored exactly once
