Feature: Publishing pages

  Editors write pages, and everybody may read them. An editor who is told that
  a page is saved closes the browser and relies on it.

  Background:
    Given an editor signs in

  Rule: What an editor publishes can be read by everybody

    Scenario Outline: Visitors can read the new page "<title>"
      When the editor publishes the page "<title>"
      Then the editor finds the page in the list
      And a visitor reads the page within 5 seconds

      Examples: Titles
        | title         |
        | Opening hours |
        | Café Müller   |

    Scenario: A visitor reads the last of several new pages
      When the editor publishes the page "Holidays"
        | text                   |
        | Closed on Monday.      |
        | Open again on Tuesday. |
      Then a visitor reads the page

    Scenario: Only editors see the list of pages
      When the editor publishes the page "Prices"
      Then a visitor is asked to sign in for the list of pages

  Rule: No page is lost with the database

    @disruptive
    Scenario: Editors go on publishing when the database is lost
      Given again and again the editor publishes the page "News"
      When the primary database is killed without warning
      Then customers are served again within 30 seconds
      And a new primary database is elected
      And everything that was confirmed to customers is stored exactly once
