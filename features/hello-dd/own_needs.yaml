# The keys of the profile's `own` section that each scenario of hello-dd needs. Each acts like the tag
# @needs.own.<key> on the scenario: it is skipped if the profile lacks the key, and --tags can select it by that tag.

operating/following_requests.feature:
  An order is found in the log of every service that worked on it: [store_telemetry]
  A report is found in the log of the report worker, too: [store_telemetry, report_worker]
  Sixty customers at the same moment each keep their own request ID: [store_telemetry]
  A request without an ID gets one: [store_telemetry]
  A request with <an invalid ID> gets a new ID: [store_telemetry]

operating/monitoring.feature:
  Requests, errors and sales are counted exactly: [new_products, store_telemetry]
  The logs show every problem, and no customer data: [new_products, store_telemetry]

operating/readiness.feature:
  Staff can simulate a failure, and nobody else can: [failure_token]

selling/orders.feature:
  Two pieces at 45.00 cost 90.00: [new_products, store_tables, order_look_up]
  Fifty orders at the same moment get fifty different order numbers: [new_products]
  An order for one piece too many is refused, and one for the last pieces is confirmed: [new_products]
  Twenty customers compete for the last five pieces, and exactly five get one: [new_products]
  Pieces that cannot be given back at once are given back later: [stock_release, new_products]
  An order that is sent twice <timing> is carried out once: [order_keys]

selling/product_pages.feature:
  Every pod shows a new stock and a new price at once: [new_products]
  A hundred products need no more calls than one: [new_products]

selling/stock_reports.feature:
  A report is finished once, even when its worker is killed: [report_worker]

surviving/crashes_and_releases.feature:
  Customers can buy again soon after a pod of the <service> is killed: [store_tables]

surviving/failing_services.feature:
  While the <service> hangs, a page takes at most 2 seconds and an order at most 5 seconds: [order_look_up]

surviving/outages.feature:
  Customers still see pages without the <service>, and can order again when it is back: [store_tables]
  Customers can buy again soon after the database crashes: [store_tables]
  Services that cannot work without the database get no more requests: [store_tables]
