Feature: A website on a bad network

  A website uses DNS to find the addresses of its databases. When DNS or the network fails,
  customers must still get an answer: an error page is better than a page that never loads. The
  customers here are patient: they do not give up early, so that long waits can be measured.

  Rule: While DNS does not respond, customers get an answer instead of waiting

    @WB-112 @disruptive @needs.node_agent @needs.destructive @id.72
    Scenario: Customers are not left waiting while DNS does not respond
      Given customers are patiently using the website
      When DNS does not respond for 30 seconds
      Then no customer waited longer than 10 seconds for an answer
      And customers are served again within 30 seconds after the failure has ended

  Rule: A bad network connection to one pod leaves no customer waiting

    @WB-112 @nightly @disruptive @needs.node_agent @id.73
    Scenario Outline: Customers are not left waiting while a pod of the website <trouble>
      Given customers are patiently using the website
      When a pod of the website <trouble> for 30 seconds
      Then no customer waited longer than 10 seconds for an answer
      And customers are served again within 30 seconds after the failure has ended

      Examples: Network problems
        | trouble                                 |
        | loses 5 % of its packets                |
        | sends its packets 100 milliseconds late |
