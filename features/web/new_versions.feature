@needs.rollout
Feature: New versions of a website

  A release replaces every pod while customers are using the website, and they must not notice this.
  holdfast tests it by deploying the current version again; to test a real release, use `holdfast watch`.
  A version that cannot be downloaded must not replace the old one, or the website is down until somebody repairs it.

  Rule: Customers notice neither a good version nor one that cannot be downloaded

    Background:
      Given customers are looking at pages

    @WB-104 @critical @disruptive @id.85
    Scenario: No requests fail when the website is redeployed
      When the current version of the website is deployed
      Then the deployment is complete within 5 minutes
      And no requests fail

    @WB-104 @disruptive @id.86
    Scenario: No requests fail while a version of the website cannot be downloaded
      When a version with a program that cannot be downloaded is deployed
      Then no requests fail
