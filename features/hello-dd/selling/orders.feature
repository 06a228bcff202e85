Feature: Orders

  A customer's journey ends with a receipt, and then the goods must come.
  A piece that was sold twice, or an order that was carried out twice,
  ends in a refund and a lost customer. The store first reserves the ordered
  pieces for the customer, and then asks the price service for the price.

  Rule: A confirmed order has the right total, and reserves exactly the ordered pieces

    @journey @HD-141 @smoke @critical @id.202
    Scenario: Two pieces at 45.00 cost 90.00
      Given 10 pieces of a product are in stock at 45.00
      When a customer buys 2 pieces
      Then the sale costs 90.00
      And 8 pieces are left
      And the database has the sale exactly as confirmed

    @HD-141 @id.203
    Scenario: Fifty orders at the same moment get fifty different order numbers
      Given 50 pieces of a product are in stock at 45.00
      When 50 customers buy 1 piece each at the same moment
      Then exactly 50 sales are confirmed
      And 0 pieces are left

    @HD-142 @critical @id.204
    Scenario: An order for one piece too many is refused, and one for the last pieces is confirmed
      Given 10 pieces of a product are in stock at 45.00
      When a customer buys 11 pieces
      Then the order is refused because only 10 pieces are left
      And 10 pieces are left
      When a customer buys 10 pieces
      Then the sale costs 450.00
      And 0 pieces are left

    @HD-143 @critical @id.205
    Scenario: Twenty customers compete for the last five pieces, and exactly five get one
      Given 5 pieces of a product are in stock at 45.00
      When 20 customers buy 1 piece each at the same moment
      Then exactly 5 sales are confirmed
      And the other sales are refused because too little is in stock
      And 0 pieces are left

    @HD-147 @id.206
    Scenario: Orders with a mistake are refused before anything is reserved
      Given a product is in stock
      When a customer tries one sale for each of these mistakes:
        | mistake                     |
        | no goods at all             |
        | no customer                 |
        | a quantity of zero          |
        | a quantity below zero       |
        | a quantity in words         |
        | the same goods on two lines |
        | unknown goods               |
        | no order at all             |
      Then each of these requests is refused because it contains a mistake
      And nothing stored has changed

  Rule: A customer pays the listed price, and can buy only what is in stock

    Background:
      Given a product is in stock

    @journey @HD-141 @id.207
    Scenario: Two pieces cost twice the price
      When a customer buys 2 pieces
      Then the sale costs 2 times the price of the product
      And the stock has gone down by 2 pieces

    @HD-142 @id.208
    Scenario: An order for more than is in stock changes nothing
      When a customer buys one piece more than is in stock
      Then the order is refused, and the customer is told how many pieces are left
      And the stock is as before

  Rule: An order that fails gives all its pieces back

    @HD-144 @critical @disruptive @needs.fault_proxy @id.209
    Scenario: The pieces are back in stock before the customer is told
      Given a product is in stock
      When the price service fails for up to 20 seconds
      And a customer buys 2 pieces
      Then the request is refused because the price service fails
      And the stock is as before

    @self-healing @HD-144 @disruptive @needs.fault_proxy @id.210
    Scenario: Pieces that cannot be given back at once are given back later
      Given 10 pieces of a product are in stock at 45.00
      When the price service fails for up to 20 seconds
      And giving pieces back fails for up to 20 seconds
      And a customer buys 2 pieces
      Then the request is refused because the price service fails
      And 10 pieces are left again within 10 seconds after the failure has ended

  Rule: An order is carried out once, even if it is sent twice

    Background:
      Given a product is in stock

    @HD-146 @critical @id.211
    Scenario Outline: An order that is sent twice <timing> is carried out once
      When a customer sends one order for 2 pieces twice, <timing>
      Then the customer gets the same receipt twice
      And the stock has gone down by 2 pieces

      Examples: A second try and a double click
        | timing              |
        | one after the other |
        | at the same moment  |

    @HD-261 @needs.fault_proxy @id.212
    Scenario: An order that is refused is not tried again by the store
      When a customer buys one piece more than is in stock
      Then the order is refused, and the customer is told how many pieces are left
      And the stock service was called once for each request

    @HD-146 @disruptive @needs.fault_proxy @id.213
    Scenario: Pieces are reserved only once, even when the answer of the stock service is lost
      When the next answer of the stock service is lost
      And a customer buys 2 pieces
      Then the sale costs 2 times the price of the product
      And the stock has gone down by 2 pieces

  Rule: An order that cannot get its price reserves nothing

    @HD-144 @disruptive @needs.destructive @id.473
    Scenario: An order reserves nothing while the price service is stopped
      Given a product is in stock
      When every pod of the price service is stopped for up to 20 seconds
      And a customer buys 2 pieces
      Then the request is refused because a service is down
      And the stock is as before
