@needs.queue.all_promises
Feature: A queue is ready for the loss of a server

  A queue holds messages, such as orders to ship or emails to send, until a
  consumer reads them. Once the queue has accepted a message, nobody sends
  it again. So the message must survive the failure of any one server.

  Rule: In normal operation all servers are running, and any one of them may fail

    @QU-101 @smoke @critical @id.68
    Scenario: Every queue server is running and up to date
      Then every server of the queue is running and up to date

    @QU-101 @QU-103 @smoke @critical @id.69
    Scenario: No accepted message would be lost in a failure of one queue server
      This scenario changes nothing. When it finds an unsafe setting, holdfast does not
      run the tests that could lose real data.

      Then the queue is configured to keep all confirmed data when one server fails
