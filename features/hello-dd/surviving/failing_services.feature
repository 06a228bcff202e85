Feature: Failing and slow services

  Every service fails some day. Customers forgive a clear message and a short
  wait; they do not forgive an order that looks confirmed and is not. Between the
  gateway and the services behind it, this test can delay, lose and refuse calls.

  Background:
    Given a product is in stock

  Rule: Customers get a clear error message, and a failure never looks like a success

    @HD-221 @critical @disruptive @needs.fault_proxy @id.237
    Scenario Outline: An order is refused clearly when the price service <has a problem>
      When the price service <has a problem> for up to 20 seconds
      And a customer buys 2 pieces
      Then the request is refused because the price service <has a problem>
      And the message is clear and has no technical details
      And the stock is as before

      Examples: Problems, each with an error message of its own
        | has a problem         |
        | fails                 |
        | breaks off its answer |
        | closes the connection |
        | cannot be reached     |
        | hangs                 |

  Rule: No customer waits long for a service that hangs

    @HD-241 @critical @disruptive @needs.fault_proxy @id.238
    Scenario Outline: While the <service> hangs, a page takes at most 2 seconds and an order at most 5 seconds
      The last step is about the customers who look up their old orders. They need neither service, and must not wait.
      A new order cannot be confirmed while a service hangs, so the stock does not change.

      Given customers are looking up their orders
      When the <service> hangs for 15 seconds
      And 30 customers open the page of the product at the same moment
      Then every answer comes within 2 seconds
      And the right <value> is shown, and the other value is marked as missing
      When a customer buys 2 pieces
      Then every answer comes within 5 seconds
      And the stock is as before within 10 seconds after the failure has ended
      And 95 % of the served customers waited at most 300 milliseconds

      Examples: Services
        | service       | value |
        | stock service | price |
        | price service | stock |

    @HD-243 @disruptive @needs.fault_proxy @id.239
    Scenario: A network delay of half a second makes pages half a second slower and breaks nothing
      Given customers are looking at goods
      When the stock service answers 500 milliseconds late for 15 seconds
      Then customers waited between 450 milliseconds and 750 milliseconds longer during the failure
      And no requests fail

  Rule: A failed call is repeated exactly once

    @HD-261 @disruptive @needs.fault_proxy @id.240
    Scenario Outline: Nobody notices that one call <goes wrong>
      When the next call to the price service <goes wrong>
      And a customer opens the page of the product
      Then the right stock and price are shown
      And the price service was called twice for each request

      Examples: Ways in which one call goes wrong
        | goes wrong       |
        | fails on the way |
        | is refused       |
        | is cut off       |

    @HD-261 @disruptive @needs.fault_proxy @id.241
    Scenario: Nobody notices when every second call to a service fails
      Engineers call this flapping. No two calls in a row fail, so the gateway must keep calling the service.

      When the price service fails every other call for up to 20 seconds
      And 20 customers open the page of the product one after the other
      Then the right stock and price are shown

    @HD-261 @disruptive @needs.fault_proxy @id.242
    Scenario: A service that fails all the time is called only twice for one page
      When the price service cannot be reached for up to 20 seconds
      And a customer opens the page of the product
      Then the right stock is shown, and the other value is marked as missing
      And the price service was called twice for each request

  Rule: No customer waits long for a service whose pods hang

    @HD-241 @disruptive @needs.destructive @id.476
    Scenario: A page takes at most 2 seconds while every pod of the price service hangs
      When every pod of the price service hangs for up to 10 seconds
      And a customer opens the page of the product
      Then every answer comes within 2 seconds
      And the right stock is shown, and the other value is marked as missing

  Rule: Trouble in the gateway's own network breaks no page

    @HD-243 @disruptive @needs.node_agent @needs.destructive @id.621
    Scenario: Pages are half a second slower while the answers of the stock service are half a second late
      Given customers are looking at goods
      When the gateway gets the answers of the stock service 500 milliseconds late for 15 seconds
      Then customers waited between 450 milliseconds and 750 milliseconds longer during the failure
      And no requests fail

    @HD-261 @disruptive @needs.node_agent @needs.destructive @id.622
    Scenario: No page lacks its price when the connection breaks during one call
      A page without its price counts as a failed request, so the gateway must repeat the call.

      Given customers are looking at goods
      When each pod of the gateway has one call to the price service cut off
      Then no requests fail
