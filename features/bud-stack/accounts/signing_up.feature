Feature: Customer accounts

  A visitor who wants to use a model signs up first. Visitors go to a competitor
  if they are refused without a reason, or cannot replace a forgotten password.

  Rule: A visitor who signs up has one account, and can use it at once

    @journey @BS-101 @smoke @critical @id.385
    Scenario: A new customer can log in at once
      When a visitor signs up
      Then the customer can log in within 1 second
      And the database has the account exactly as confirmed

    @BS-101 @id.386
    Scenario: An email address cannot be used for a second account
      Given a customer has an account
      When a visitor signs up with the same email address, also in capital letters
      Then each of these requests is refused because the name is taken
      And nothing stored has changed
      And the customer can log in within 1 second

    @BS-101 @id.387
    Scenario: Ten sign-ups with one email address make one account
      When a visitor sends the same sign-up ten times at the same moment
      Then exactly one of these requests succeeds
      And the database has the account exactly as confirmed

    @BS-102 @id.388
    Scenario: A sign-up with a mistake is refused, and the mistake is named
      The sign-up without a mistake has a name with a hyphen, and a password of just eight characters.

      When a visitor signs up once for each of these mistakes:
        | mistake                               |
        | an address without an at sign         |
        | an address without a domain           |
        | an address of 101 characters          |
        | a password of seven characters        |
        | a password of 101 characters          |
        | a password without a digit            |
        | a password without a capital          |
        | a password without a small letter     |
        | a password without a punctuation sign |
        | a password with a blank               |
        | a name with a digit                   |
        | a name of 101 letters                 |
        | no address                            |
        | no password                           |
        | no name                               |
      Then each of these requests is refused because it contains a mistake
      And nothing stored has changed
      But the same request is accepted without the mistake

  Rule: A forgotten password is replaced with a mailed code

    Background:
      Given a customer has an account

    @BS-144 @id.389
    Scenario: Nobody learns who has an account by asking for a reset code
      When a stranger asks for reset codes for the customer, an unknown address and a deleted account
      Then every attempt gets the same answer
      But only the customer gets a mail

    @journey @BS-144 @id.390
    Scenario: The new password works, and the old password and the old sessions do not
      Somebody who has stolen the old password must be locked out.

      When the customer replaces the password with a mailed code
      Then the old session is refused everywhere within 1 second because nobody is logged in
      And a log-in with the old password is refused because the email address or the password is wrong
      But the customer can log in within 1 second

    @BS-144 @id.391
    Scenario: A reset code works once, for a short time, and only for a strong password
      When a customer replaces the password once for each of these mistakes:
        | mistake                                 |
        | a code that was used                    |
        | a code that was followed by a newer one |
        | a code that has expired                 |
        | a weak password                         |
      Then each of these requests is refused because it contains a mistake
      And nothing stored has changed
      But the same request is accepted without the mistake

    @BS-144 @id.392
    Scenario: A sixth request for a reset code is refused
      When the customer asks for six reset codes
      Then the last request is refused because there were too many attempts
      And nothing stored has changed
