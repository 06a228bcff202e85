@needs.web.job
Feature: Background jobs of a website

  A website accepts an order for an export, an invoice or an email at once, and a worker
  does the job later. Workers can crash, and every deployment replaces them. Nobody sees
  an error when a job is lost, and a job that runs twice can send a second invoice.

  Rule: Every accepted job is done in time, exactly once

    @failover @WB-115 @critical @disruptive @needs.destructive @id.70
    Scenario: No job is lost or done twice when the workers crash
      Given customers keep starting background jobs
      When the workers are killed in the middle of a job
      Then every job that was accepted is done within 60 seconds
      And everything that was confirmed to customers is stored exactly once

    @WB-115 @critical @disruptive @id.71
    Scenario: No job is lost or done twice when the workers are redeployed
      Given customers keep starting background jobs
      When the workers are redeployed in the middle of a job
      Then every job that was accepted is done within 60 seconds
      And everything that was confirmed to customers is stored exactly once
