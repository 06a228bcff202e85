Feature: A website that grows with the demand

  On some days many more customers come than usual. The website
  must then start more pods, and stop them again afterwards.
  With too few pods customers leave, and idle pods cost money.

  Rule: The website grows with the demand, and shrinks again afterwards

    @WB-109 @disruptive @needs.metrics @needs.growth @needs.load_generator @id.80
    Scenario: In a rush the website starts more pods, and stops them afterwards
      Given the website runs with its minimum number of pods
      And customers are looking at pages as usual
      When a rush of customers comes for 4 minutes
      Then enough pods serve the customers within 2 minutes
      And the extra pods are stopped within 5 minutes after the rush
