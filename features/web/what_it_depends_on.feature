@needs.web.uses
Feature: A website and what it depends on

  A website needs its databases and caches, and these sometimes crash.
  Requests may fail while one of them is down. When it is back, the
  website must work again without help. Restarting the website during
  the outage repairs nothing, and makes more requests fail.

  Rule: After its database or cache is back, the website soon works again by itself

    @self-healing @WB-111 @critical @disruptive @id.91
    Scenario: The website works again after its database or cache has crashed
      Given customers are using the website
      When the database or cache that it uses crashes
      Then customers are served again within 30 seconds after it is back
      And no pod of the website was restarted during the outage

  Rule: While its database or cache does not respond, customers get an answer instead of waiting

    A server that does not respond sends no error either. A website without timeouts then waits forever.

    @WB-112 @disruptive @needs.node_agent @needs.destructive @id.92
    Scenario: Customers are not left waiting while the database or cache of the website does not respond
      Given customers are patiently using the website
      When the database or cache that it uses does not respond for 30 seconds
      Then no customer waited longer than 10 seconds for an answer
      And customers are served again within 30 seconds after the failure has ended
