@needs.web.uses
Feature: A website and what it depends on

  A website needs its databases and caches, and these crash now and then. While one
  is away, customers may be turned away. When it is back, the website must work again
  by itself. A restart of the website in that time repairs nothing. It only turns
  away more customers.

  Rule: After its database or cache is back, the website soon works again by itself

    @WB-111 @critical @disruptive
    Scenario: The website works again after its database or cache has crashed
      Given customers are using the website
      When the database or cache that it uses crashes
      Then customers are served again within 30 seconds after it is back
      And no instance of the website was restarted meanwhile
