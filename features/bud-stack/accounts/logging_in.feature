Feature: Logging in

  Whoever logs in gets a session: access for a short time, and a code that renews it. Behind it are
  a customer's models and their bills, so it must open to nobody else, and must end when it is to end.

  Background:
    Given a customer has an account

  Rule: Only the right password and a genuine session open anything

    @BS-121 @smoke @critical
    Scenario: Every wrong log-in gets the same refusal
      When somebody logs in once for each of these mistakes:
        | mistake                                     |
        | a wrong password                            |
        | an unknown address                          |
        | a deleted account                           |
        | a customer who wants to be an administrator |
      Then it is refused because the address or the password is wrong
      And everybody gets the same answer
      But the customer can log in within 1 second

    @BS-123 @critical
    Scenario: Protected pages stay closed to every false session
      When somebody shows a session at three protected pages once for each of these mistakes:
        | mistake                           |
        | nothing at all                    |
        | random text                       |
        | one that somebody else has signed |
        | one that nobody has signed        |
        | one whose end was changed         |
      Then it is refused because nobody is logged in
      And everybody gets the same answer
      And nothing stored has changed
      But it is accepted with a genuine session

  Rule: Customers stay logged in for the promised time, and no longer

    @BS-124 @slow
    Scenario: Access and session last as long as was announced
      When the customer logs in twice, and asks once to be remembered
      Then access and session end at the agreed times, give or take 2 seconds

    @BS-124
    Scenario: A renewal code works only once
      When the customer renews the session ten times with one code at the same moment
      Then exactly one of them succeeds

    @BS-124
    Scenario: A false renewal code renews nothing
      When somebody shows a renewal code once for each of these mistakes:
        | mistake                           |
        | nothing at all                    |
        | random text                       |
        | one that somebody else has signed |
      Then it is refused because nobody is logged in
      But it is accepted with a genuine session

    @BS-126 @critical
    Scenario Outline: A session ends everywhere when the customer <leaves>
      "It" is a look at the profile: with the old session, with a new one, and with the old one again.

      When the customer <leaves>
      Then it is refused everywhere within 1 second because nobody is logged in
      But it is accepted in another session
      And it is refused everywhere within 1 second because nobody is logged in

      Examples: Ways to log out
        | leaves                                     |
        | logs out                                   |
        | logs out with nothing but the renewal code |

    @BS-126
    Scenario: A session ends everywhere when its account is deleted
      When the operator deletes the account of the customer
      Then it is refused everywhere within 1 second because nobody is logged in

  Rule: Whoever guesses is slowed down, and other customers notice nothing

    @BS-141
    Scenario Outline: Whoever <tries> too often from one address must come back later
      When a stranger <tries> once more than agreed from one address
      Then the last attempt is refused, with a time to come back
      But it is accepted from other customers
      And it is accepted after the agreed time

      Examples: What is counted
        | tries            |
        | logs in          |
        | signs up         |
        | renews a session |

    @BS-141
    Scenario: A forged sender address gives no further attempts
      When a stranger logs in once more than agreed, and names another address each time
      Then the last attempt is refused, with a time to come back

    @BS-141
    Scenario: An account is locked for a while after five wrong passwords
      When a stranger guesses the password from five addresses, and then has the right one
      Then it is refused because the address or the password is wrong
      And everybody gets the same answer
      But it is accepted from other customers
      And it is accepted after the agreed time
