Feature: Public address

  Customers know the shop by its public name, which they type into their browser.
  A customer who does not find the shop there buys elsewhere.
  Behind this name, the proxy receives every request and passes it to the application.
  Both run in several pods, which share the work.

  Rule: Customers reach the shop under its public name, and under no other

    @journey @JS-951 @smoke @needs.ingress @id.135
    Scenario: Customers reach the shop under its public name
      When 5 customers visit the shop under its public name
      Then every answer comes within 2 seconds
      And every request reaches the application

    @JS-951 @needs.ingress @id.136
    Scenario: A hundred customers are shared among all running pods
      When 100 customers visit the shop under its public name
      Then every answer comes within 2 seconds
      And every running pod has served at least one request

    @JS-951 @needs.ingress @id.137
    Scenario: Under an unknown name there is no shop
      When 5 customers visit the shop under an unknown name
      Then the customers are told that there is no such shop
      And no request reaches the shop

    @JS-951 @needs.ingress @id.479
    Scenario: The shop answers under its public name
      When 5 customers visit the shop under its public name
      Then every answer comes within 2 seconds
