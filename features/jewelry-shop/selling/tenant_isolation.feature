Feature: Tenant isolation

  Competitors keep their stock and sales on the same installation. Each shop is
  a tenant there: no shop ever sees or changes what belongs to another one.
  After a single leaked price list, no jeweller would trust the platform again.

  Background:
    Given the shops "Goldregen" and "Silberquell" both have goods, sales and branches

  Rule: A shop sees only its own goods, sales and branches

    @JS-301 @smoke @critical @id.142
    Scenario: Lists and searches show each shop all of its own data, and nothing else
      When each shop opens all its lists and searches for goods
      Then each shop sees only its own data

    @JS-301 @id.143
    Scenario: The database itself keeps the shops apart
      Its access rules apply even when the application has a bug.
      Then the database protects the data of each shop from all other shops

    @JS-305 @id.144
    Scenario: Two busy shops never receive each other's answers
      When both shops search, view goods, park baskets and sell at the same time
      Then each shop sees only its own data

  Rule: A shop cannot use what belongs to another one

    @JS-302 @critical @id.145
    Scenario Outline: Nobody can <use> a ring of another shop, even with the ring's ID
      When "Silberquell" tries to <use> a ring of "Goldregen"
      Then the request is refused because the shop has no such ring
      And nothing stored has changed

      Examples: Ways to use a ring
        | use                 |
        | read                |
        | sell                |
        | change the stock of |

    @JS-303 @id.146
    Scenario Outline: Nobody can add a ring to the <part> of another shop, under the name of either shop
      When "Silberquell" adds a ring to the <part> of "Goldregen" and names "<owner>" as its owner
      Then the request is refused because it contains a mistake
      And nothing stored has changed
      When "Silberquell" adds the ring to its own branch and category
      Then the database has the ring exactly as confirmed

      Examples: Parts of another shop
        | part                | owner       |
        | branch              | Silberquell |
        | branch              | Goldregen   |
        | category            | Silberquell |
        | category            | Goldregen   |
        | branch and category | Silberquell |
        | branch and category | Goldregen   |

  Rule: A suspended shop is locked out at once, and nobody else is

    @JS-304 @needs.instance_access @id.147
    Scenario: A suspended shop cannot do anything, while another shop keeps selling
      Given the staff of both shops are at work
      When the platform administrator suspends the shop "Goldregen"
      And the staff of "Goldregen" try to keep working
      Then each of these requests is refused because the shop is suspended
      And the staff of "Silberquell" can work as usual
      When the platform administrator reopens the shop "Goldregen"
      Then the staff of "Goldregen" can work as usual
