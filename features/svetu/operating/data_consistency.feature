Feature: Data consistency

  Monolith and listings service each have a database of their own, and what is published
  in one is copied to the other by the sync service. If the two differ, a customer sees an old
  price or a listing that was sold long ago, depending on which of the two answers.

  Rule: As long as the roll-out is switched on, both databases hold the same listings

    @SV-402 @smoke @critical @id.248
    Scenario: What is published with the monolith is in the listings service, too
      When 5 ordinary customers each publish a listing
      Then monolith and listings service hold the same listings within 5 seconds

    @SV-301 @SV-402 @critical @disruptive @id.249
    Scenario: While the roll-out is switched off nothing leaves the monolith, and afterwards everything is copied
      Given the roll-out is switched off
      When 40 customers and staff each publish, open, search for, change and remove a listing
      Then everybody is served by the monolith
      And for 5 seconds no listing is copied to the listings service
      When the roll-out is switched on at 0 %
      Then monolith and listings service hold the same listings within 30 seconds

    @SV-402 @disruptive @id.250
    Scenario: Sellers who are moved, and moved back, can still change their listings
      When 5 ordinary customers each publish a listing
      And the roll-out is switched on at 100 %
      And 5 ordinary customers each change a listing
      Then everybody is served by the listings service
      When the roll-out is switched on at 0 %
      And 5 ordinary customers each change a listing
      Then everybody is served by the monolith
      And monolith and listings service hold the same listings within 5 seconds

    @SV-403 @serial @id.251
    Scenario Outline: The <program> shows the pictures of a listing in the order in which they are stored
      When 15 <people> each open a listing with pictures
      Then everybody gets the right listing
      And everybody is served by the <program>
      And monolith and listings service hold the same listings within 5 seconds

      Examples: Both programs
        | people             | program          |
        | ordinary customers | monolith         |
        | invited customers  | listings service |

    @SV-405 @id.252
    Scenario: No picture and no attribute exists without its listing
      Database rules, called foreign keys, must enforce this. For both databases, the example profile
      lists the tables listing_images and listing_attributes.

      Then every picture and attribute belongs to a listing, in the tables that the profile lists

  Rule: Changes made during an outage are copied afterwards, each exactly once

    @self-healing @SV-411 @disruptive @needs.destructive @id.253
    Scenario Outline: No change is lost while the <part> is down
      When every pod of the <part> is stopped for up to 60 seconds
      And meanwhile 5 ordinary customers each publish, open, search for, change and remove a listing
      And meanwhile 100 ordinary customers each publish a listing
      Then everybody gets the right listing
      And monolith and listings service hold the same listings within 30 seconds after the failure has ended

      Examples: What is stopped
        | part              |
        | sync service      |
        | listings database |
