Feature: Signing in with GitHub

  People sign in with GitHub to choose among their repositories. The platform then holds a key
  to their private code: a stranger who could finish another person's sign-in, or forge
  the platform's token, could read that person's code.

  Rule: People who sign in see their own repositories

    @journey @PC-221 @smoke @id.332
    Scenario: A person signs in and sees the repositories that GitHub has
      When a person signs in with GitHub
      Then every answer comes within 5 seconds
      And GitHub was called once for each step of the sign-in
      And the person sees exactly the repositories that GitHub has
      And no answer contains a secret of the platform or of GitHub

  Rule: Forged, expired and reused sign-ins are refused

    @PC-222 @PC-213 @critical @slow @id.333
    Scenario: Nobody can finish a sign-in without a valid ticket and code
      The gateway gives each sign-in a ticket that works once. GitHub sends the person back with this ticket and a code.

      When a person tries to finish the sign-in once for each of these mistakes:
        | mistake                       |
        | an expired ticket             |
        | an unknown ticket             |
        | no ticket                     |
        | a ticket that was used before |
        | a wrong code                  |
      Then each of these requests is refused because the sign-in cannot be finished
      And each refusal is counted and logged with its reason within 2 seconds
      And every answer comes within 2 seconds
      And nothing stored has changed
      And a correct request of the same kind is accepted

    @PC-221 @PC-222 @id.334
    Scenario Outline: The list of repositories stays closed to somebody with <credentials>
      When a stranger asks for the repositories with <credentials>
      Then the request is refused because nobody is signed in
      And every answer comes within 2 seconds
      And nothing stored has changed
      And a correct request of the same kind is accepted

      Examples: False sign-ins
        | credentials                   |
        | no sign-in                    |
        | an altered sign-in            |
        | an expired sign-in            |
        | a forged sign-in              |
        | a sign-in without a signature |
        | a sign-in of another issuer   |

    @PC-222 @PC-213 @serial @id.529
    Scenario: A customer who has not signed in sees no repositories
      When a customer asks for the repositories without a token, and with a self-made one
      Then each of these requests is refused because nobody is signed in
      And each refusal is logged within 2 seconds
