# Today's wording -> the released one, by which history, --name and `limits` still know it.
# See support/holdfast/base/former_names.py.

operating/following_requests.feature:
  rules:
    Every request can be followed by its ID through all services: Every request can be followed by its number through all services
  steps:
    every answer has the ID of its request: every answer has the number of its request
    the request ID is in the logs of the gateway and of both services: support finds that number in the logs of the gateway and of both services
    the report is finished with the right numbers within 60 seconds: the report is finished with the right figures within 60 seconds
    a customer opens the page of the product with no request ID: a customer opens the page of the product with no number
    every answer has a new request ID: every answer has a new number
    a customer opens the page of the product with an ID that is far too long: a customer opens the page of the product with a number that is far too long
    no log contains the invalid request ID: the old number is in no log
    a customer opens the page of the product with an ID that forges a log line: a customer opens the page of the product with a number that forges a log line
  scenarios:
    A page comes with its request ID, and support finds that ID in the logs:
      name: The number of a page comes back, and a search of the logs finds it
    Sixty customers at the same moment each keep their own request ID:
      name: Sixty customers at the same moment each keep their own number
    A request without an ID gets one:
      name: A request without a number gets one
    A request with an ID that is far too long gets a new ID -- @1.1:
      name: A request with a number that is far too long gets a new one -- @1.1 Numbers that nobody can use
      row:
        number: a number that is far too long
    A request with an ID that forges a log line gets a new ID -- @1.2:
      name: A request with a number that forges a log line gets a new one -- @1.2 Numbers that nobody can use
      row:
        number: a number that forges a log line
operating/monitoring.feature:
  rules:
    Logs are easy to search and contain no secrets: Logs are easy to search and keep secrets
  steps:
    customers open pages and place orders, some valid and some invalid: customers open known and unknown products, and send good, faulty and too large orders
    the metrics count every request exactly once: all of this is counted exactly once
    no counter in the metrics ever goes down: no count ever goes down
    every log line says what happened, when and where: every line in the logs says when, where and what
  scenarios:
    The logs show every problem, and no customer data:
      name: Every problem can be found, and nothing about a customer
operating/readiness.feature:
  rules:
    One health check shows which services work, and only staff can simulate a failure: One health check tells which services work, and only staff can simulate a failure
  steps:
    each internal address leads to all of its ready pods, and to no others: each address leads to exactly the instances that work
    an operator opens the health check of the store: the health check of the store is looked up
    every pod of the stock service is stopped for up to 20 seconds: every instance of the stock service is stopped for up to 20 seconds
    every pod of the price service is stopped for up to 20 seconds: every instance of the price service is stopped for up to 20 seconds
    the request is refused because only staff may do this: it is refused because only staff may do this
  scenarios:
    Every internal address leads to pods that work:
      name: Every address leads to services that work
selling/orders.feature:
  rules:
    A confirmed order has the right total, and reserves exactly the ordered pieces: A confirmed order has the right total, and exactly its pieces are reserved
    A customer pays the listed price, and can buy only what is in stock: An order for an existing product costs its price, and takes only what is in stock
  steps:
    the order is refused because only 10 pieces are left: it is refused because only 10 pieces are left
    the other sales are refused because too little is in stock: everybody else is told that too few are left
    the order is refused, and the customer is told how many pieces are left: it is refused, and the customer is told how many pieces are left
    the request is refused because the price service fails: it is refused because the price service fails
  scenarios:
    Fifty orders at the same moment get fifty different order numbers:
      name: Fifty orders at the same moment get fifty numbers
    An order that is sent twice one after the other is carried out once -- @1.1:
      name: An order that is sent twice one after the other is carried out once -- @1.1 Moments
      row:
        moment: one after the other
    An order that is sent twice at the same moment is carried out once -- @1.2:
      name: An order that is sent twice at the same moment is carried out once -- @1.2 Moments
      row:
        moment: at the same moment
    Pieces are reserved only once, even when the answer of the stock service is lost:
      name: A reservation whose answer was lost is made once
selling/product_pages.feature:
  rules:
    A page shows the current stock and price of the product that was opened: A page shows the present stock and price of the product that was opened
    A page says when the stock or the price is missing, and never invents a value: A missing figure is said to be missing, and never invented
  steps:
    2 customers open the page of the product at each pod of the gateway: 2 customers open the page of the product at each instance of the gateway
    the request is refused because there is no such product: it is refused because there is no such product
    the right price is shown, and the other value is marked as missing: the right price is shown, and the other figure is marked as missing
    the right stock is shown, and the other value is marked as missing: the right stock is shown, and the other figure is marked as missing
    the request is refused because stock and price are missing: it is refused because stock and price are missing
    the request is refused because it contains a mistake: it is refused because it contains a mistake
  scenarios:
    Every pod shows a new stock and a new price at once:
      name: Every instance shows a new stock and a new price at once
    The gateway asks for stock and price at the same time:
      name: Stock and price are looked up at the same time
    While the stock service fails, a page still shows the price -- @1.1:
      row:
        service: stock service
        other: price
    While the price service fails, a page still shows the stock -- @1.2:
      row:
        service: price service
        other: stock
    An unknown product in a list is marked as unknown, and the others are still shown:
      name: An unknown product among them is said to be unknown, and spoils no other
selling/stock_reports.feature:
  rules:
    A report is finished within a minute, once and with the right numbers: A report is finished within a minute, once and with the right figures
  steps:
    the report is finished with the right numbers within 60 seconds: the report is finished with the right figures within 60 seconds
    the request is refused because it contains a mistake: it is refused because it contains a mistake
    the manager orders a stock report with an unknown report type: the manager orders a stock report with an unknown kind of figures
    a pod of the report worker is killed without warning: an instance of the report worker is killed without warning
  scenarios:
    A report has the right numbers:
      name: A report has the right figures
    A report with an unknown report type is refused -- @1.2:
      name: A report with an unknown kind of figures is refused -- @1.2 Mistakes
      row:
        mistake: an unknown kind of figures
surviving/circuit_breaker.feature:
  feature:
    The store stops calling a broken service: Broken services are left alone
  rules:
    After five failures a service gets no more calls, and pages are fast without it: After five failures a service is left alone, and pages are fast without it
  steps:
    5 customers open the page of the product at each pod of the gateway: 5 customers open the page of the product at each instance of the gateway
    the right stock is shown, and the other value is marked as missing: the right stock is shown, and the other figure is marked as missing
    no pod of the gateway has restarted: no instance of the gateway has restarted
    the right price is shown, and the other value is marked as missing: the right price is shown, and the other figure is marked as missing
surviving/crashes_and_releases.feature:
  rules:
    A crashed pod interrupts sales for a few seconds at most, and no order is lost: A lost instance costs customers a few seconds at most, and no order
  steps:
    a pod of the gateway is killed without warning: an instance of the gateway is killed without warning
    the gateway is healthy again within 60 seconds: the gateway is complete again within 60 seconds
    a pod of the stock service is killed without warning: an instance of the stock service is killed without warning
    the stock service is healthy again within 60 seconds: the stock service is complete again within 60 seconds
    a new version is deployed: a new version is released
    the deployment is complete within 2 minutes: the release is complete within 2 minutes
    no requests fail: no customer was turned away
    a version with a program that cannot be downloaded is deployed: a version with a program that cannot be downloaded is released
    the deployment is reported as stuck within 2 minutes: the release is reported as stuck within 2 minutes
    every pod uses the old version: every instance uses the old version
  scenarios:
    Customers can buy again soon after a pod of the gateway is killed -- @1.1:
      name: Customers can buy again soon after an instance of the gateway is killed -- @1.1 Services
    Customers can buy again soon after a pod of the stock service is killed -- @1.2:
      name: Customers can buy again soon after an instance of the stock service is killed -- @1.2 Services
    A new version is deployed while customers look at goods:
      name: A new version is released while customers look at goods
surviving/failing_services.feature:
  rules:
    Customers get a clear error message, and a failure never looks like a success: A failure is told clearly, and never looks like a success
    No customer waits long for a service that hangs: A hanging service holds nobody up for long
    A failed call is repeated exactly once: A failed call is repeated once, and never more often
  steps:
    the request is refused because the price service fails: it is refused because the price service fails
    the request is refused because the price service breaks off its answer: it is refused because the price service breaks off its answer
    the request is refused because the price service closes the connection: it is refused because the price service closes the connection
    the request is refused because the price service cannot be reached: it is refused because the price service cannot be reached
    the request is refused because the price service hangs: it is refused because the price service hangs
    the right price is shown, and the other value is marked as missing: the right price is shown, and the other figure is marked as missing
    the right stock is shown, and the other value is marked as missing: the right stock is shown, and the other figure is marked as missing
    customers waited between 450 milliseconds and 750 milliseconds longer during the failure: customers waited between 450 milliseconds and 750 milliseconds longer meanwhile
    no requests fail: no customer was turned away
  scenarios:
    An order is refused clearly when the price service fails -- @1.1:
      row:
        trouble: fails
    An order is refused clearly when the price service breaks off its answer -- @1.2:
      row:
        trouble: breaks off its answer
    An order is refused clearly when the price service closes the connection -- @1.3:
      row:
        trouble: closes the connection
    An order is refused clearly when the price service cannot be reached -- @1.4:
      row:
        trouble: cannot be reached
    An order is refused clearly when the price service hangs -- @1.5:
      row:
        trouble: hangs
    While the stock service hangs, a page takes at most 2 seconds and an order at most 5 seconds -- @1.1:
      row:
        service: stock service
        other: price
    While the price service hangs, a page takes at most 2 seconds and an order at most 5 seconds -- @1.2:
      row:
        service: price service
        other: stock
    Nobody notices that one call fails on the way -- @1.1:
      row:
        failed: fails on the way
    Nobody notices that one call is refused -- @1.2:
      row:
        failed: is refused
    Nobody notices that one call is cut off -- @1.3:
      row:
        failed: is cut off
    Nobody notices when every second call to a service fails:
      name: Nobody notices a service that fails and works by turns
surviving/outages.feature:
  feature:
    The store stays open without one of its services: The store goes on without one of its services
  rules:
    No confirmed order is lost when the database fails, and the store recovers by itself: No confirmed order is lost with the database, and the store recovers by itself
  steps:
    every pod of the stock service is stopped for 15 seconds: every instance of the stock service is stopped for 15 seconds
    the right price is shown, and the other value is marked as missing: the right price is shown, and the other figure is marked as missing
    every pod of the price service is stopped for 15 seconds: every instance of the price service is stopped for 15 seconds
    the right stock is shown, and the other value is marked as missing: the right stock is shown, and the other figure is marked as missing
    no pod of the gateway has restarted: no instance of the gateway has restarted
    every pod of the database is stopped for 20 seconds: every instance of the database is stopped for 20 seconds
  scenarios:
    Customers still see pages without the stock service, and can order again when it is back -- @1.1:
      row:
        service: stock service
        other: price
    Customers still see pages without the price service, and can order again when it is back -- @1.2:
      row:
        service: price service
        other: stock
surviving/rush_hour.feature:
  steps:
    at most 10 % of requests fail: at most 10 % of customers were turned away
