@journey
Feature: Complete shop journey

  A jeweller signs a contract in the morning and wants to sell at noon. The whole journey must
  work at the first attempt: creating the shop, signing in, adding stock and selling. Every
  minute in which it fails is a lost sale. A till is the place in the shop where a customer pays.

  Rule: A new shop is ready to sell within half a minute

    @JS-201 @smoke @needs.exec @needs.instance_access @id.122
    Scenario: The shop is ready as soon as it is created
      Ready means that every pod can sell, and that the database fits the installed version.

      When the platform administrator creates the shop "Goldregen"
      Then the shop is ready to sell
      And the database has the shop exactly as confirmed

    @JS-202 @smoke @critical @id.123
    Scenario: The platform administrator creates a shop with a branch and a till
      When the platform administrator creates the shop "Goldregen"
      Then the shop is open within 30 seconds
      And the owner sees exactly one branch and one till
      And the database has the shop exactly as confirmed

    @JS-202 @smoke @id.124
    Scenario: A second shop under the same short name is refused and leaves nothing behind
      Given the shop "Goldregen" is open
      When the platform administrator creates another shop under the same short name
      Then the request is refused because the short name is taken
      And nothing stored has changed

  Rule: The staff of a shop can sign in, and all see the same stock

    @JS-203 @smoke @id.125
    Scenario Outline: The <person> of a new shop signs in and is recognised
      Given the shop "Goldregen" is open
      When the <person> signs in
      Then the <person> is recognised within 2 seconds
      And the database has the person exactly as confirmed

      Examples: Staff
        | person      |
        | owner       |
        | salesperson |

    @JS-204 @smoke @id.126
    Scenario: A ring that the owner adds is found by a colleague within seconds
      Given the shop "Goldregen" is open
      When the owner adds a ring to the stock:
        | property        | value  |
        | karat           | 18     |
        | weight in grams | 4.250  |
        | cost price      | 450.00 |
        | selling price   | 750.00 |
        | quantity        | 10     |
      Then the salesperson finds the ring within 2 seconds
      And the database has the ring exactly as confirmed

    @JS-204 @smoke @id.127
    Scenario Outline: A ring with <mistake> is refused and changes nothing
      Given "Goldregen" has 10 rings at 750.00 in stock
      When the owner adds a ring with <mistake> to the stock
      Then the request is refused because it contains a mistake
      And nothing stored has changed

      Examples: Mistakes
        | mistake                              |
        | the article number of another ring   |
        | a selling price below its cost price |

  Rule: A sale is completed once, with the right sums

    @JS-205 @smoke @critical @id.128
    Scenario: A ring of 750.00 is sold for 825.00 with ten percent tax
      Given "Goldregen" has 10 rings at 750.00 in stock
      When the salesperson sells 1 ring at 10 % tax
      Then the sale is completed within 2 seconds with these sums:
        | subtotal | tax   | total  |
        | 750.00   | 75.00 | 825.00 |
      And the sale gets a number that no other sale has

    @JS-206 @smoke @critical @id.129
    Scenario: A sale reduces the stock and is stored as it was confirmed
      Given "Goldregen" has 10 rings at 750.00 in stock
      When the salesperson sells 1 ring at 10 % tax
      Then 9 rings are left
      And the database has the sale exactly as confirmed

    @JS-207 @id.130
    Scenario: Two new shops, one after the other, soon make their first sale
      A second shop shows that the first one did not succeed by chance.

      When a new shop is created and stocked and makes its first sale
      Then the whole journey succeeds within 30 seconds
      And the database has the sale exactly as confirmed
      When a new shop is created and stocked and makes its first sale
      Then the whole journey succeeds within 30 seconds
      And the database has the sale exactly as confirmed
