Feature: Rush hour

  On the day of an offer a hundred customers come at once. A customer who waits longer
  than half a second looks elsewhere, and one who sees an error does not come back.

  Rule: A hundred customers at once are served fast

    @HD-321 @disruptive @needs.load_generator
    Scenario: Almost all pages take less than half a second when a hundred customers come
      A customer opens two pages a second. The number of customers grows for a minute and a half.
      A customer who is shown a wrong page counts as turned away.

      When the number of customers grows to 100
      Then at most 10 % of customers were turned away
      And 95 % of the served customers waited at most 500 milliseconds
