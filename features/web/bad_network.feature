Feature: A website on a bad network

  A website finds its databases by their names, and the name service tells it their
  addresses. When that service is silent, or the network is bad, customers must still
  get an answer. An error page is better than a page that never comes.

  Rule: While the name service is silent, customers get an answer instead of waiting

    @WB-112 @disruptive @needs.node_agent @needs.destructive
    Scenario: Customers are not left waiting while the name service is silent
      Given customers are patiently using the website
      When the name service is silent for 30 seconds
      Then no customer waited longer than 10 seconds for an answer
      And customers are served again within 30 seconds after the failure has ended

  Rule: A bad line to one instance leaves nobody waiting

    @WB-112 @nightly @disruptive @needs.node_agent
    Scenario Outline: Customers are not left waiting while an instance of the website <trouble>
      Given customers are patiently using the website
      When an instance of the website <trouble> for 30 seconds
      Then no customer waited longer than 10 seconds for an answer
      And customers are served again within 30 seconds after the failure has ended

      Examples: Bad lines
        | trouble                                 |
        | loses 5 % of its packets                |
        | sends its packets 100 milliseconds late |
