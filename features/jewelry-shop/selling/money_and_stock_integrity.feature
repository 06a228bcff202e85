Feature: Money and stock integrity

  Gold is counted by the piece, and money to the cent.
  Even when many tills sell at once, no ring is sold twice and every sum is right.
  After any difference, the jeweller has to count the whole stock by hand.

  Rule: No ring is sold twice, and a refused sale leaves nothing behind

    @JS-352 @smoke @critical @id.131
    Scenario: Eight tills compete for the last three rings, and exactly three sales succeed
      Given "Goldregen" has 3 rings at 750.00 in stock
      And "Goldregen" has 8 tills
      When every till tries to sell one ring at the same moment
      Then exactly 3 sales are confirmed
      And the other sales are refused because too little is in stock
      And 0 rings are left

    @JS-353 @id.132
    Scenario: Sales with a mistake are refused, and the next good one succeeds
      Given "Goldregen" has 10 rings at 750.00 in stock
      When the salesperson tries one sale for each of these mistakes:
        | mistake                          |
        | more rings than are in stock     |
        | an unknown till                  |
        | a quantity of zero               |
        | a quantity below zero            |
        | no goods at all                  |
        | payments below the total         |
        | payments above the total         |
        | the same goods on two lines      |
        | unknown goods                    |
        | a discount higher than the price |
      Then each of these requests is refused because it contains a mistake
      And nothing stored has changed
      When the salesperson sells 1 ring at 10 % tax
      Then the sale is completed within 2 seconds with these sums:
        | subtotal | tax   | total  |
        | 750.00   | 75.00 | 825.00 |

  Rule: Money and stock are right to the cent and to the piece

    @JS-351 @id.133
    Scenario Outline: A sale of <goods> with <discount> discount and <tax> tax costs <total>
      Given the shop "Goldregen" is open
      When the salesperson sells <goods> with <discount> discount at <tax> tax
      Then the sale costs <total>

      Examples: Half a cent of a discount or a tax is rounded up
        | goods                | discount | tax  | total |
        | 1 x 33.35            | no       | 10 % | 36.69 |
        | 1 x 33.25            | no       | 10 % | 36.58 |
        | 1 x 10.05            | 50 %     | 20 % | 6.02  |
        | 1 x 10.05, 1 x 10.05 | 50 %     | 10 % | 11.06 |

      Examples: The discount is taken off before the tax is added
        | goods                           | discount | tax    | total  |
        | 3 x 19.99                       | 5 %      | 8.25 % | 61.67  |
        | 2 x 199.99, 1 x 0.05            | 8.53     | 19 %   | 465.89 |
        | 2 x 120.00 less 5.55, 1 x 75.10 | 12.5 %   | 7.7 %  | 291.72 |
        | 1 x 750.00 less 0.01, 4 x 0.25  | no       | 0 %    | 750.99 |
        | 1 x 50.00                       | 100 %    | 10 %   | 0.00   |

    @journey @JS-354 @id.134
    Scenario: After a busy day, stock and money match the sales
      Given "Goldregen" has 3 rings at 750.00 in stock
      And "Goldregen" has 8 tills
      When "Goldregen" has a busy day with sales, refused sales and stock corrections
      Then stock and money of every shop match its sales
