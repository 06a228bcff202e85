Feature: Failure of the listings service

  While the listings service is new it may fail, and the monolith still has every listing.
  So customers need not notice: the monolith answers instead, and soon enough. A customer
  who sees an error, or an empty page, buys elsewhere.

  Rule: The monolith answers when the listings service cannot

    @failover @self-healing @SV-603 @SV-605 @SV-411 @critical @disruptive @needs.destructive @id.287
    Scenario: No request fails while the listings service is down, and it is used again when it is back
      Given customers are using the marketplace
      When every pod of the listings service is stopped for 30 seconds
      Then customers are served by monolith and listings service again within 30 seconds after the failure has ended
      And no requests fail
      And 100 % of the invited customers waited at most 750 milliseconds
      And everything that was confirmed to customers is stored exactly once
      And monolith and listings service hold the same listings within 5 seconds

    @failover @SV-601 @critical @disruptive @needs.fault_proxy @id.288
    Scenario: While the listings service hangs, only its own customers are delayed, and by less than a second
      Given calls to the listings service can be disturbed
      And customers are using the marketplace
      When the listings service hangs for 30 seconds
      Then no requests fail
      And 100 % of the invited customers waited at most 750 milliseconds
      And 99 % of the ordinary customers waited at most 200 milliseconds

    @SV-601 @disruptive @needs.fault_proxy @id.289
    Scenario: A slow answer of the listings service is still used
      Given calls to the listings service can be disturbed
      When the listings service answers 350 milliseconds late for up to 20 seconds
      And an invited customer opens a listing
      Then everybody is served by the listings service
      And the listings service is given at most 500 milliseconds to answer

    @failover @SV-613 @disruptive @needs.destructive @id.290
    Scenario: An outage never looks like a missing listing or an empty search
      When every pod of the listings database is stopped for up to 60 seconds
      And meanwhile 5 invited customers each open and search for a listing
      Then everybody gets the right listing
      And every answer comes within 750 milliseconds
      When an invited customer opens an unknown listing
      Then the last request is refused because the listing is unavailable at the moment

    @SV-613 @disruptive @needs.destructive @id.291
    Scenario: While both databases are down, customers are told to try again
      When every pod of the listings database is stopped for up to 60 seconds
      And every pod of the monolith database is stopped for up to 60 seconds
      And an invited customer opens an unknown listing
      Then the last request is refused because the listing is unavailable at the moment
      And every answer comes within 750 milliseconds

  Rule: Reading is tried up to three times, and publishing never creates a second listing

    Background:
      Given calls to the listings service can be disturbed

    @SV-608 @disruptive @needs.fault_proxy @id.292
    Scenario: A read that fails is tried three times within half a second
      A call that fails on the way never reaches the listings service, and is repeated.
      A call that the listings service answers with an error is not repeated.

      When the next two calls to the listings service fail on the way
      And an invited customer opens a listing
      Then the listings service was called three times for each request
      And everybody is served by the listings service
      When the listings service cannot be reached for up to 20 seconds
      And an invited customer opens a listing
      Then the listings service was called three times for each request
      And everybody gets the right listing
      And every answer comes within 500 milliseconds

    @SV-608 @disruptive @needs.fault_proxy @id.293
    Scenario: Changing, removing and publishing are never repeated
      When an invited customer changes a listing
      And the listings service cannot be reached for up to 20 seconds
      And an invited customer changes, removes and publishes a listing
      Then the listings service was called once for each request

    @SV-609 @critical @disruptive @needs.fault_proxy @id.294
    Scenario: A seller who was not told whether a listing was published tries again, and only one listing exists
      The listing is stored, and only the answer is lost. In the end each program must find the listing exactly once.

      When the next answer of the listings service is lost
      And an invited customer publishes a listing
      Then the request is refused because the monolith does not know whether the listing was published
      When the same person tries again
      Then everybody gets the right listing
      And monolith and listings service hold the same listings within 5 seconds

  Rule: Customers of the listings service get their listing even if none of its pods answers

    @failover @SV-603 @disruptive @needs.destructive @id.485
    Scenario: The monolith serves invited customers while the listings service is stopped
      When an invited customer opens a listing
      Then everybody is served by the listings service
      When every pod of the listings service is stopped for up to 60 seconds
      And meanwhile 5 invited customers each open and search for a listing
      Then everybody gets the right listing
      And every answer comes within 750 milliseconds

    @failover @SV-601 @disruptive @needs.destructive @id.486
    Scenario: The monolith gives up on a frozen listings service after half a second
      When an invited customer opens a listing
      Then everybody is served by the listings service
      When every pod of the listings service hangs for up to 30 seconds
      And meanwhile 3 invited customers each open a listing
      Then every answer comes within 750 milliseconds
      And everybody gets the right listing
