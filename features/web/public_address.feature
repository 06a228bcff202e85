Feature: A website at its public address

  Customers reach the website through an ingress, which often has several
  addresses. When one address is broken, every customer who is sent there
  gets an error, while the website looks fine to everybody else.

  Rule: At the public address every customer gets an answer

    @journey @WB-101 @smoke @critical @id.87
    Scenario: Customers get the page through every ingress address
      When customers visit the website through every ingress address
      Then every answer comes within 2 seconds

  Rule: Browsers trust the website for at least two more weeks

    A browser that does not trust the certificate shows a warning instead of the page.

    @WB-110 @smoke @critical @needs.web.https_address @id.88
    Scenario: The certificate of the website is trusted at every ingress address
      When browsers check the certificate of the website at every ingress address
      Then browsers trust the website for at least 14 days
