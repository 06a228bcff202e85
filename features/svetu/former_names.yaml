# Today's wording -> the released one, by which history, --name and `limits` still know it.
# See support/holdfast/base/former_names.py.

operating/data_consistency.feature:
  rules:
    As long as the roll-out is switched on, both databases hold the same listings: As long as the roll-out is switched on, both sides hold the same listings
  steps:
    every picture and attribute belongs to a listing, in the tables that the profile lists: they are exactly as agreed
    every pod of the sync service is stopped for up to 60 seconds: every instance of the copier is stopped for up to 60 seconds
    every pod of the listings database is stopped for up to 60 seconds: every instance of the listings database is stopped for up to 60 seconds
  scenarios:
    The monolith shows the pictures of a listing in the order in which they are stored -- @1.1:
      name: The monolith shows the pictures of a listing in the order in which they are stored -- @1.1 Both sides
      row:
        people: ordinary customers
        side: monolith
    The listings service shows the pictures of a listing in the order in which they are stored -- @1.2:
      name: The listings service shows the pictures of a listing in the order in which they are stored -- @1.2 Both sides
      row:
        people: invited customers
        side: listings service
    No picture and no attribute exists without its listing:
      name: No picture and no attribute is there without its listing
    No change is lost while the sync service is down -- @1.1:
      name: Nothing that is changed while the copier is away is lost -- @1.1 What is stopped
      row:
        part: copier
    No change is lost while the listings database is down -- @1.2:
      name: Nothing that is changed while the listings database is away is lost -- @1.2 What is stopped
operating/gradual_rollout.feature:
  rules:
    Each step moves the chosen percentage of customers, and they stay where they are: Each step moves the announced share of customers, and they stay where they are
    Metrics and logs show which program answered, and why: Counters and logs say who answered, and why
  steps:
    the log of the monolith names each mistyped percentage: the log of the monolith names each mistyped share
    no customer goes back and forth between monolith and listings service: no customer goes back and forth between the two sides
    the listings service serves the chosen percentage of customers each time: the announced share of customers is served by the listings service each time
    the log shows which program answered each request, and why: the log tells who answered each request, and why
    the metrics count every request exactly once: all of this is counted exactly once
  scenarios:
    At a roll-out of 0 %, invited customers are served by the listings service -- @1.1:
      row:
        number: '3'
        people: invited customers
        side: listings service
    At a roll-out of 0 %, members of staff are served by the listings service -- @1.2:
      row:
        number: '3'
        people: members of staff
        side: listings service
    At a roll-out of 0 %, customers with similar numbers are served by the monolith -- @2.1:
      row:
        number: '3'
        people: customers with similar numbers
        side: monolith
    At a roll-out of 0 %, ordinary customers are served by the monolith -- @3.1:
      row:
        number: '100'
        people: ordinary customers
        side: monolith
    A mistyped percentage moves nobody:
      name: A mistyped share moves nobody
    Every request is counted and logged with the program that answered it:
      name: People of every kind are counted and logged as they were served
operating/readiness.feature:
  steps:
    the operator runs the nine readiness checks of the marketplace: the readiness of the marketplace is looked up
    the marketplace passes every check within 10 seconds: all checks pass within 10 seconds
    every pod of the monolith uses the roll-out settings that the operator chose: they are exactly as agreed
    every database has the tables and foreign keys that the profile lists: they are exactly as agreed
    the operator checks the health of the listings service: the health of the listings service is looked up
    the listings service passes every check within 3 seconds: all checks pass within 3 seconds
    each internal address leads to all of its ready pods, and to no others: each address leads to exactly the instances that work
  scenarios:
    The listings service reports that it is ready, and answers a call:
      name: The listings service says truthfully that it is ready
    Each internal address of the marketplace leads to pods that are ready:
      name: Each internal address of the marketplace leads to instances that work
selling/publishing_and_finding.feature:
  steps:
    the request is refused because there is no such listing: it is refused because there is no such listing
    monolith and listings service find these listings by word, category and price within 5 seconds: both sides find these listings by word, category and price within 5 seconds
  scenarios:
    Monolith and listings service find the same listings by word, category and price:
      name: Both sides find the same listings by word, category and price
    A listing that an invited customer publishes is the same everywhere -- @1.1:
      row:
        somebody: an invited customer
        does: publishes
    A listing that an ordinary customer publishes is the same everywhere -- @2.1:
      row:
        somebody: an ordinary customer
        does: publishes
    A listing that an ordinary customer changes is the same everywhere -- @2.2:
      row:
        somebody: an ordinary customer
        does: changes
    A listing that an ordinary customer removes is the same everywhere -- @2.3:
      row:
        somebody: an ordinary customer
        does: removes
    A listing that an invited customer changes is the same everywhere -- @2.4:
      row:
        somebody: an invited customer
        does: changes
    A listing that an invited customer removes is the same everywhere -- @2.5:
      row:
        somebody: an invited customer
        does: removes
    A listing that a direct caller publishes is the same everywhere -- @3.1:
      row:
        somebody: a direct caller
        does: publishes
    A listing that a direct caller changes is the same everywhere -- @3.2:
      row:
        somebody: a direct caller
        does: changes
    A listing that a direct caller removes is the same everywhere -- @3.3:
      row:
        somebody: a direct caller
        does: removes
    A listing with a mistake is refused by both programs, and is not stored:
      name: A listing with a mistake is refused on both sides, and nothing of it is stored
selling/sign_in_and_ownership.feature:
  steps:
    the listings service has received the customer's own sign-in: the listings service knows the customer by the customer's own sign-in
    the request is refused because only the seller may change the listing: it is refused because only the seller may change it
    the request is refused because nobody is signed in: it is refused because nobody is signed in
  scenarios:
    Nobody can change a listing with no sign-in -- @1.1:
      row:
        something: no sign-in
    Nobody can change a listing with a forged sign-in -- @2.1:
      row:
        something: a forged sign-in
    Nobody can change a listing with a sign-in without a signature -- @2.2:
      row:
        something: a sign-in without a signature
    Nobody can change a listing with an altered sign-in -- @2.3:
      row:
        something: an altered sign-in
    Nobody can change a listing with an expired sign-in -- @2.4:
      row:
        something: an expired sign-in
    Nobody can change a listing with a sign-in of another issuer -- @2.5:
      row:
        something: a sign-in of another issuer
surviving/circuit_breaker.feature:
  feature:
    Circuit breaker for the listings service: A failing listings service is left alone
  rules:
    Customers return to the listings service automatically when it works again: When the listings service works again its customers are back without anybody's help
  steps:
    each of these requests is refused because only the seller may change the listing: each of these requests is refused because only the seller may change it
    the circuit breaker of the monolith is set to stay open for 30 seconds: the monolith is set to leave a failing listings service alone for 30 seconds
    no pod of the monolith has restarted: no instance of the monolith has restarted
  scenarios:
    Five failures stop the calls, and two successful trial calls bring them back:
      name: Five failures stop the calls, and two successful trials bring them back
    The circuit breaker stays closed when customers open an unknown listing -- @1.1:
      name: It is no failure when customers open an unknown listing -- @1.1 Requests that must be refused
      row:
        do: open an unknown listing
        reason: there is no such listing
    The circuit breaker stays closed when customers publish a listing without a price -- @1.2:
      name: It is no failure when customers publish a listing without a price -- @1.2 Requests that must be refused
      row:
        do: publish a listing without a price
        reason: it contains a mistake
    The circuit breaker stays closed when customers change a listing of somebody else -- @1.3:
      name: It is no failure when customers change a listing of somebody else -- @1.3 Requests that must be refused
      row:
        do: change a listing of somebody else
        reason: only the seller may change it
surviving/crashes_and_releases.feature:
  rules:
    No confirmed listing is lost when a database stops: No confirmed listing is lost with a database
  steps:
    a pod of the monolith is killed without warning: an instance of the monolith is killed without warning
    everything that was confirmed to customers is stored exactly once: everything that was confirmed to them is there exactly once
    every pod of the monolith hangs for up to 120 seconds: every instance of the monolith stops answering for up to 120 seconds
    a pod of the listings service is killed without warning: an instance of the listings service is killed without warning
    customers are served by monolith and listings service again within 30 seconds: customers are served by both sides again within 30 seconds
    no requests fail: no customer was turned away
    every pod of the listings service hangs for up to 120 seconds: every instance of the listings service stops answering for up to 120 seconds
    customers are served by monolith and listings service again within 45 seconds: customers are served by both sides again within 45 seconds
    every pod of the listings service hangs for 5 seconds: every instance of the listings service stops answering for 5 seconds
    no pod of the listings service has restarted: no instance of the listings service has restarted
    every pod of the monolith database is stopped for 15 seconds: every instance of the monolith database is stopped for 15 seconds
    customers are served by monolith and listings service again within 30 seconds after the failure has ended: customers are served by both sides again within 30 seconds after the failure has ended
    no pod of the monolith has restarted: no instance of the monolith has restarted
    every pod of the listings database is stopped for 15 seconds: every instance of the listings database is stopped for 15 seconds
    a new version of the listings service is deployed: a new version of the listings service is released
    a new version of the monolith is deployed: a new version of the monolith is released
    the deployment is complete within 2 minutes: the release is complete within 2 minutes
  scenarios:
    The marketplace is back soon after a pod of the monolith is killed without warning -- @1.1:
      name: The marketplace is back soon after an instance of the monolith is killed without warning -- @1.1 The monolith crashes or hangs
      row:
        failure: an instance of the monolith is killed without warning
        time: 30 seconds
    The marketplace is back soon after every pod of the monolith hangs for up to 120 seconds -- @1.2:
      name: The marketplace is back soon after every instance of the monolith stops answering for up to 120 seconds -- @1.2 The monolith crashes or hangs
      row:
        failure: every instance of the monolith stops answering for up to 120 seconds
        time: 45 seconds
    No reader notices that a pod of the listings service is killed without warning -- @1.1:
      name: No reader notices that an instance of the listings service is killed without warning -- @1.1 The listings service crashes or hangs
      row:
        failure: an instance of the listings service is killed without warning
        time: 30 seconds
    No reader notices that every pod of the listings service hangs for up to 120 seconds -- @1.2:
      name: No reader notices that every instance of the listings service stops answering for up to 120 seconds -- @1.2 The listings service crashes or hangs
      row:
        failure: every instance of the listings service stops answering for up to 120 seconds
        time: 45 seconds
    A listings service that hangs only for a moment is not restarted:
      name: A listings service that only stalls for a moment is not restarted
    New versions of both programs are deployed while customers use the marketplace:
      name: New versions of both programs are released while customers use the marketplace
surviving/failing_listings_service.feature:
  rules:
    The monolith answers when the listings service cannot: The monolith answers for a listings service that cannot
  steps:
    every pod of the listings service is stopped for 30 seconds: every instance of the listings service is stopped for 30 seconds
    customers are served by monolith and listings service again within 30 seconds after the failure has ended: customers are served by both sides again within 30 seconds after the failure has ended
    no requests fail: no customer was turned away
    everything that was confirmed to customers is stored exactly once: everything that was confirmed to them is there exactly once
    every pod of the listings database is stopped for up to 60 seconds: every instance of the listings database is stopped for up to 60 seconds
    the last request is refused because the listing is unavailable at the moment: the last request is refused because the listing cannot be looked up at the moment
    every pod of the monolith database is stopped for up to 60 seconds: every instance of the monolith database is stopped for up to 60 seconds
    the request is refused because the monolith does not know whether the listing was published: it is refused because the monolith does not know whether the listing was published
  scenarios:
    No request fails while the listings service is down, and it is used again when it is back:
      name: Nobody is turned away while the listings service is down, and it is used again when it is back
    While the listings service hangs, only its own customers are delayed, and by less than a second:
      name: While the listings service hangs, its customers lose less than a second, and all others nothing
    While both databases are down, customers are told to try again:
      name: While both databases are away customers are told to try again
    A read that fails is tried three times within half a second:
      name: A read that fails is tried three times, and all that within half a second
    A seller who was not told whether a listing was published tries again, and only one listing exists:
      name: A seller who was not told whether a listing was published tries again, and it is there once
surviving/speed_and_endurance.feature:
  rules:
    Monolith and listings service are fast and reliable, and stay so: Both sides are fast and reliable, and stay so
  steps:
    customers are using both the monolith and the listings service for 90 seconds: customers are using both sides of the marketplace for 90 seconds
    at most 0.1 % of requests fail: at most 0.1 % of customers were turned away
    customers are using both the monolith and the listings service for 10 minutes: customers are using both sides of the marketplace for 10 minutes
  scenarios:
    For 90 seconds under load, almost every answer is quick and memory use does not keep growing -- @1.1:
      name: For 90 seconds under load almost everybody has a quick answer, and no memory is lost -- @1.1 By day
    For 10 minutes under load, almost every answer is quick and memory use does not keep growing -- @2.1:
      name: For 10 minutes under load almost everybody has a quick answer, and no memory is lost -- @2.1 By night
