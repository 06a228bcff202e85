Feature: Monitoring

  An operator who is called at night looks at metrics and logs first. An error that is missing
  there costs an hour of searching, and a password in a log costs much more.

  Rule: Metrics count everything exactly once

    @HD-381 @serial @needs.instance_access @id.195
    Scenario: Requests, errors and sales are counted exactly
      Given 10 pieces of a product are in stock at 45.00
      When customers open pages and place orders, some valid and some invalid
      Then the metrics count every request exactly once
      And no counter in the metrics ever goes down

  Rule: Logs are easy to search and contain no secrets

    @HD-401 @smoke @id.196
    Scenario: The logs show every problem, and no customer data
      Given 2 pieces of a product are in stock at 45.00
      When customers open pages and place orders, some valid and some invalid
      Then every log line says what happened, when and where
      And every request can be followed through the logs
      And no password and no other secret can be read in the logs
      And no customer is named in the logs

  Rule: Metrics and logs show what happens, whatever their format

    Background:
      Given a product is in stock

    @HD-381 @needs.instance_access @id.471
    Scenario: The gateway and both services publish metrics about their requests
      When a customer opens the page of the product
      Then the gateway and both services have metrics about their requests

    @HD-401 @id.472
    Scenario: A refused order is logged as a problem, under its request ID
      When a customer buys one piece more than is in stock
      Then the gateway has logged the request as a warning or an error
