Feature: Logging in

  A customer who logs in gets a session: a short-lived access token, and a refresh token that renews it. A session
  gives access to the customer's models and bills. So it must never work for a stranger, and must end on time.

  Background:
    Given a customer has an account

  Rule: Only the right password and a genuine session open anything

    @BS-121 @smoke @critical @id.370
    Scenario: Every wrong log-in gets the same refusal
      When a stranger tries to log in once for each of these mistakes:
        | mistake                                            |
        | a wrong password                                   |
        | an unknown address                                 |
        | a deleted account                                  |
        | a customer's account at the administrators' log-in |
      Then each of these requests is refused because the email address or the password is wrong
      And every attempt gets the same answer
      But the customer can log in within 1 second

    @BS-123 @critical @id.371
    Scenario: Protected pages stay closed to every false session
      When a stranger opens three protected pages with a false session, once for each of these mistakes:
        | mistake                |
        | nothing at all         |
        | random text            |
        | a forged signature     |
        | no signature           |
        | an altered expiry time |
      Then each of these requests is refused because nobody is logged in
      And every attempt gets the same answer
      And nothing stored has changed
      But the same request is accepted with a genuine session

  Rule: Customers stay logged in for the promised time, and no longer
    The example profile lists 1 minute for an access token, 3 for a session, and 30 for a remembered session.
    @BS-124 @slow @id.372
    Scenario: Access token and session expire on time
      When the customer logs in twice, and asks once to be remembered
      Then access token and session expire at the times that the profile lists, plus or minus 2 seconds

    @BS-124 @id.373
    Scenario: A refresh token works only once
      When the customer uses one refresh token ten times at the same moment
      Then exactly one of these requests succeeds

    @BS-124 @id.374
    Scenario: A false refresh token renews nothing
      When a stranger sends a false refresh token once for each of these mistakes:
        | mistake            |
        | nothing at all     |
        | random text        |
        | a forged signature |
      Then each of these requests is refused because nobody is logged in
      But the same request is accepted with a genuine session

    @BS-126 @critical @id.375
    Scenario Outline: A session ends everywhere when the customer <ends the session>
      A customer who logs out on a shared computer must not leave the account open there.
      Their sessions on other computers must continue.

      When the customer <ends the session>
      Then the old session is refused everywhere within 1 second because nobody is logged in
      But the customer's other session and a new log-in still work
      And the new log-in does not bring the old session back

      Examples: Ways to log out
        | ends the session                     |
        | logs out                             |
        | logs out with only the refresh token |

    @BS-126 @id.376
    Scenario: A session ends everywhere when its account is deleted
      When the operator deletes the account of the customer
      Then the old session is refused everywhere within 1 second because nobody is logged in

  Rule: Repeated attempts are slowed down, and other customers notice nothing
    The example profile allows 10 log-ins or 20 renewals in 10 seconds, and 3 sign-ups in 20 seconds.
    @BS-141 @id.377
    Scenario Outline: A stranger who <repeats an action> too often from one network address must try again later
      When a stranger <repeats an action> once more than the limit allows from one network address
      Then the last attempt is refused, and the answer gives the waiting time
      But the same request is accepted from other customers
      And the same request is accepted after the waiting time

      Examples: What is counted
        | repeats an action |
        | logs in           |
        | signs up          |
        | renews a session  |

    @BS-141 @id.378
    Scenario: A stranger cannot avoid the limit with forged network addresses
      When a stranger logs in once more than the limit allows, with a forged network address each time
      Then the last attempt is refused, and the answer gives the waiting time

    @BS-141 @id.379
    Scenario: An account is locked for a while after five wrong passwords
      The example profile lists a waiting time of 8 seconds.

      When a stranger tries a wrong password from five network addresses, and then the right password
      Then each of these requests is refused because the email address or the password is wrong
      And every attempt gets the same answer
      But the same request is accepted from other customers
      And the same request is accepted after the waiting time
