@needs.web.sign_in
Feature: Customers who have signed in to a website

  A website remembers who has signed in. When only one pod
  has this information, every crash and every deployment
  signs customers out, and they lose their unfinished work.

  Rule: Customers stay signed in

    @WB-116 @disruptive @id.89
    Scenario: Customers stay signed in when a pod of the website is killed
      Given several customers have signed in
      And customers are looking at pages as usual
      When a pod of the website is killed without warning
      Then no customer was signed out

    @WB-116 @disruptive @needs.rollout @id.90
    Scenario: Customers stay signed in when the website is redeployed
      Given several customers have signed in
      And customers are looking at pages as usual
      When the current version of the website is deployed
      Then no customer was signed out
