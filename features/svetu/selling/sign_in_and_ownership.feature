Feature: Sign-in and ownership

  Only the seller may change a listing, whichever program answers. A stranger who can set the
  price of somebody else's car to one dinar costs the marketplace its good name.

  Rule: Customers change only their own listings

    @SV-203 @critical @disruptive @needs.fault_proxy @id.275
    Scenario: The listings service knows which customer is signed in
      Given calls to the listings service can be disturbed
      When an invited customer publishes a listing
      Then the listings service has received the customer's own sign-in
      And the database has the listing exactly as confirmed

    @SV-203 @smoke @critical @id.276
    Scenario: Nobody can change a listing with the sign-in of another customer
      When a stranger tries to change the listing of a seller with the sign-in of another customer
      Then the request is refused because only the seller may change the listing
      And nothing stored has changed

  Rule: Without a genuine sign-in nothing can be changed

    @critical @id.277
    Scenario Outline: Nobody can change a listing with <a missing or false sign-in>
      When a stranger tries to change the listing of a seller with <a missing or false sign-in>
      Then the request is refused because nobody is signed in
      And nothing stored has changed

      @SV-203
      Examples: Not signed in
        | a missing or false sign-in |
        | no sign-in                 |

      @SV-204
      Examples: No genuine sign-in
        | a missing or false sign-in    |
        | a forged sign-in              |
        | a sign-in without a signature |
        | an altered sign-in            |
        | an expired sign-in            |
        | a sign-in of another issuer   |
