Feature: The store stops calling a broken service

  A service that is down does not recover faster when everybody calls it, and customers
  should not wait for an answer that cannot come. After five failures in a row the
  gateway stops calling the service for a while. Engineers call this a circuit breaker.

  Background:
    Given a product is in stock

  Rule: After five failures a service gets no more calls, and pages are fast without it

    @HD-281 @critical @disruptive @needs.fault_proxy @id.230
    Scenario: After five failures in a row the price service gets no more calls
      When the price service fails for up to 20 seconds
      And 5 customers open the page of the product at each pod of the gateway
      Then the right stock is shown, and the other value is marked as missing
      When 20 customers open the page of the product one after the other
      Then the right stock is shown, and the other value is marked as missing
      And every answer comes within 200 milliseconds
      And the price service was not called for any request

    @self-healing @HD-282 @critical @disruptive @needs.fault_proxy @id.231
    Scenario: A repaired service is soon used again, without a restart
      Given customers are buying
      When the price service fails for 10 seconds
      Then customers can buy again within 8 seconds after the failure has ended
      And no pod of the gateway has restarted

  Rule: Only a failure of the service itself counts

    @HD-284 @disruptive @needs.fault_proxy @id.232
    Scenario: Unknown products and refused orders do not count as failures of a service
      When 20 customers open the page of an unknown product one after the other
      And 20 customers buy one piece more than is in stock, one after the other
      And a customer opens the page of the product
      Then the right stock and price are shown

    @HD-284 @disruptive @needs.fault_proxy @id.233
    Scenario: The price service is still used while the stock service fails
      When the stock service fails for up to 20 seconds
      And 20 customers open the page of the product one after the other
      Then the right price is shown, and the other value is marked as missing

  Rule: Simulated failures count like real ones

    @HD-281 @disruptive @needs.instance_access @id.475
    Scenario: After ten simulated failures the stock service gets a pause
      When 10 health checks at each pod of the gateway simulate a failure of the stock service
      And a customer opens the page of the product
      Then the page was made without the stock service
      And the right price is shown, and the other value is marked as missing
      And every answer comes within 200 milliseconds
