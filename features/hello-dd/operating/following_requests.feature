Feature: Following a request

  "My order did not work at ten past nine": support must find this one order among
  thousands, in whichever service it went wrong. So every request has its own ID,
  and every service writes that ID into its log.

  Background:
    Given a product is in stock

  Rule: Every request can be followed by its ID through all services

    @HD-201 @smoke @critical @id.188
    Scenario: An order is found in the log of every service that worked on it
      When a customer buys 2 pieces
      Then every answer has the ID of its request
      And every request is in the log of the gateway
      And every request is in the log of the stock service
      And every request is in the log of the price service

    @HD-201 @id.189
    Scenario: A page comes with its request ID, and support finds that ID in the logs
      When a customer opens the page of the product
      Then every answer has the ID of its request
      And the request ID is in the logs of the gateway and of both services

    @HD-201 @id.190
    Scenario: A report is found in the log of the report worker, too
      When the manager orders a stock report
      Then the report is finished with the right numbers within 60 seconds
      And every request is in the log of the gateway
      And every request is in the log of the report worker

    @HD-201 @id.191
    Scenario: Sixty customers at the same moment each keep their own request ID
      When 60 customers open the page of the product at the same moment
      Then every answer has the ID of its request
      And every request is in the log of the stock service

    @HD-201 @id.192
    Scenario: A request without an ID gets one
      When a customer opens the page of the product with no request ID
      Then every answer has a new request ID
      And every request is in the log of the stock service

    @HD-201 @id.193
    Scenario Outline: A request with <an invalid ID> gets a new ID
      When a customer opens the page of the product with <an invalid ID>
      Then every answer has a new request ID
      And no log contains the invalid request ID

      Examples: Invalid request IDs
        | an invalid ID                |
        | an ID that is far too long   |
        | an ID that forges a log line |

  Rule: A trace shows how long each step took

    @HD-204 @needs.traces @id.194
    Scenario: The trace of a page shows the gateway and both services
      When a customer opens the page of the product
      Then the trace shows within 10 seconds how long each service took
