@needs.web.dependency @needs.node_agent @needs.destructive
Feature: A website whose dependency is slow or down

  A website calls other services, such as a payment provider, and these
  sometimes fail. Customers who need such a service may get an error, but
  must not be left waiting. All other customers must not notice anything.

  Rule: A dependency that is slow or down does not take the website with it

    @WB-118 @on-request @disruptive @id.78
    Scenario: The website keeps working while a dependency is down
      Given customers are patiently using the website
      When a dependency of the website does not respond for 30 seconds
      Then no customer waited longer than 10 seconds for an answer
      And pages that do not need the dependency keep working
      And customers are served again within 30 seconds after the failure has ended
      And no pod of the website was restarted during the outage

    @WB-118 @on-request @disruptive @id.79
    Scenario: The website keeps working while a dependency is slow
      A slow service still accepts connections, so a timeout for connecting does not help.

      Given customers are patiently using the website
      When a dependency of the website answers 15 seconds late for 30 seconds
      Then no customer waited longer than 10 seconds for an answer
      And pages that do not need the dependency keep working
      And customers are served again within 30 seconds after the failure has ended
      And no pod of the website was restarted during the outage
