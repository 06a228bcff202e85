Feature: Product pages

  A customer buys what the page shows. A wrong price costs money, and
  a wrong stock number drives the customer away. The gateway puts each
  page together: it asks the stock service and the price service.

  Rule: A page shows the current stock and price of the product that was opened

    Background:
      Given a product is in stock

    @journey @HD-121 @smoke @critical @id.214
    Scenario: A customer sees how many pieces are left, and what they cost
      When a customer opens the page of the product
      Then the right stock and price are shown

    @HD-121 @needs.instance_access @id.215
    Scenario: Every pod shows a new stock and a new price at once
      When 2 customers open the page of the product at each pod of the gateway
      And the stock changes to 7 pieces and the price to 39.90
      And 2 customers open the page of the product at each pod of the gateway
      Then the right stock and price are shown

    @HD-122 @disruptive @needs.fault_proxy @id.216
    Scenario: The gateway asks for stock and price at the same time
      When the stock service answers 400 milliseconds late for up to 20 seconds
      And the price service answers 400 milliseconds late for up to 20 seconds
      And a customer opens the page of the product
      Then the right stock and price are shown
      And every answer comes within 650 milliseconds

    @HD-123 @id.217
    Scenario: There is no page for an unknown product
      When a customer opens the page of an unknown product
      Then the request is refused because there is no such product

    @HD-123 @HD-261 @needs.fault_proxy @id.218
    Scenario: A customer who asks for an unknown product is told that it does not exist
      When a customer opens the page of an unknown product
      Then the request is refused because there is no such product
      And the stock service was called once for each request
      When a customer opens the page of the product
      Then the right stock and price are shown

  Rule: A page says when the stock or the price is missing, and never invents a value

    Background:
      Given a product is in stock

    @HD-124 @critical @disruptive @needs.fault_proxy @id.219
    Scenario Outline: While the <service> fails, a page still shows the <value>
      When the <service> fails for up to 20 seconds
      And a customer opens the page of the product
      Then the right <value> is shown, and the other value is marked as missing
      And every answer comes within 2 seconds

      Examples: What fails
        | service       | value |
        | stock service | price |
        | price service | stock |

    @HD-124 @disruptive @needs.fault_proxy @id.220
    Scenario: A page with neither stock nor price is refused
      When the stock service fails for up to 20 seconds
      And the price service fails for up to 20 seconds
      And a customer opens the page of the product
      Then the request is refused because stock and price are missing

  Rule: Up to 100 products can be checked at once

    @journey @HD-161 @smoke @id.221
    Scenario: Each of eight products is shown with its own stock and price
      When a customer checks 8 products at once
      Then the right stock and price are shown

    @HD-161 @id.222
    Scenario: An unknown product in a list is marked as unknown, and the others are still shown
      When a customer checks 8 products and an unknown one at once
      Then the right stock and price are shown

    @HD-161 @needs.fault_proxy @id.223
    Scenario: A hundred products need no more calls than one
      When a customer checks 100 products at once
      Then the right stock and price are shown
      And the stock service was called once for each request
      And the price service was called once for each request

    @HD-161 @id.224
    Scenario Outline: A list of <number> products is refused
      When a customer checks <number> products at once
      Then the request is refused because it contains a mistake

      Examples: Too few and too many
        | number |
        | 0      |
        | 101    |

    @HD-161 @disruptive @needs.fault_proxy @id.225
    Scenario: While the price service fails, the stock of each product is still shown
      When the price service fails for up to 20 seconds
      And a customer checks 8 products at once
      Then the right stock is shown, and the other value is marked as missing

  Rule: A customer waits only for the slower of the two services

    @HD-122 @disruptive @needs.node_agent @needs.destructive @id.620
    Scenario: The delays of two slow services do not add up
      Given a product is in stock
      And customers are looking at goods as usual
      When the gateway gets the answers of the stock service 400 milliseconds late for up to 60 seconds
      And the gateway gets the answers of the price service 400 milliseconds late for up to 60 seconds
      And a customer opens the page of the product
      Then the right stock and price are shown
      And every answer comes within 650 milliseconds
