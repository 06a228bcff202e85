@needs.rollout
Feature: New versions of a website

  A new version takes the place of the old one while customers are there. They must
  not notice it, and a version that cannot start must never take over: then the
  website would be gone until somebody comes to repair it.

  Rule: Customers notice neither a good version nor one that cannot start

    Background:
      Given customers are looking at pages

    @WB-104 @critical @disruptive
    Scenario: Nobody is turned away when a new version of the website is released
      When a new version is released
      Then the release is complete within 5 minutes
      And no customer was turned away

    @WB-104 @disruptive
    Scenario: Nobody is turned away while a version of the website cannot be downloaded
      When a version with a program that cannot be downloaded is released
      Then no customer was turned away
