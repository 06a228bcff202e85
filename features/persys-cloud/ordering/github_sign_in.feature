Feature: Signing in with GitHub

  People sign in with GitHub to choose among their repositories. The platform then holds a key
  to their private code: whoever could finish the sign-in of somebody else, or forge
  the platform's token, could read what that person has.

  Rule: People who sign in see their own repositories

    @PC-221 @smoke @needs.own.github_standin
    Scenario: A person signs in and sees the repositories that GitHub has
      When a person signs in with GitHub
      Then every answer comes within 5 seconds
      And GitHub was asked once for each step
      And the person sees exactly the repositories that GitHub has
      And no answer holds a secret of the platform or of GitHub

  Rule: Forged, expired and reused sign-ins are refused

    @PC-222 @PC-213 @critical @slow @needs.own.github_standin
    Scenario: Nobody finishes a sign-in that was not begun, or is over
      When somebody comes back from GitHub once for each of these mistakes:
        | mistake                  |
        | a state that has expired |
        | an unknown state         |
        | no state                 |
        | a state that was used    |
        | a wrong code             |
      Then it is refused because the sign-in cannot be finished
      And each refusal is counted and logged with its reason within 2 seconds
      And every answer comes within 2 seconds
      And nothing stored has changed
      And the correct request beside it is accepted

    @PC-221 @PC-222 @needs.own.github_standin
    Scenario Outline: The list of repositories stays closed to somebody with <credentials>
      When somebody asks for the repositories with <credentials>
      Then it is refused because nobody is signed in
      And every answer comes within 2 seconds
      And nothing stored has changed
      And the correct request beside it is accepted

      Examples: False sign-ins
        | credentials                   |
        | no sign-in                    |
        | an altered sign-in            |
        | an expired sign-in            |
        | a forged sign-in              |
        | a sign-in without a signature |
        | a sign-in of another issuer   |
