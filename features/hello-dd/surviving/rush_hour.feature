Feature: Rush hour

  During a special offer, a hundred customers come at once. A customer who waits longer
  than half a second looks elsewhere, and one who sees an error does not come back.

  Rule: A hundred customers at once are served fast

    @HD-321 @disruptive @needs.load_generator @id.247
    Scenario: Almost all pages take less than half a second when a hundred customers come
      A customer opens two pages a second. The number of customers grows for a minute and a half.
      A page with wrong content counts as a failed request.

      When the number of customers grows to 100
      Then at most 10 % of requests fail
      And 95 % of the served customers waited at most 500 milliseconds
