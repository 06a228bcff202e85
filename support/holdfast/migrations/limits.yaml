# By promise: each former Then step that has a quantity, with today's step. A profile's `limits` may quote the former.
BS-124:
  access and session end at the agreed times, give or take 2 seconds: access token and session expire at the times that the profile lists, plus or minus 2 seconds
BS-201:
  the work is completed within 10 seconds: the workflow is completed within 10 seconds
BS-221:
  the work is completed within 60 seconds: the workflow is completed within 60 seconds
BS-261:
  the work is completed within 60 seconds: the workflow is completed within 60 seconds
BS-262:
  the operator is told within 20 seconds that the cluster refuses the access file: the operator is told within 20 seconds that the cluster refuses the kubeconfig
  the operator is told within 20 seconds that a right is missing: the operator is told within 20 seconds that a permission is missing
BS-264:
  the operator is told within 20 seconds that the work was cancelled: the operator is told within 20 seconds that the workflow was cancelled
  nothing of the cancelled work is left after 20 seconds: nothing of the cancelled workflow is left after 20 seconds
BS-267:
  the work is completed within 60 seconds: the workflow is completed within 60 seconds
BS-341:
  the work was started exactly once: the workflow was started exactly once
  the work is completed within 60 seconds: the workflow is completed within 60 seconds
BS-342:
  the operator can go on within 30 seconds after the failure has ended: the operator can continue within 30 seconds after the failure has ended
BS-345:
  every step is reported within 30 seconds after the failure has ended: every step of the workflow is reported within 30 seconds after the failure has ended
  both messages are set aside within 30 seconds: both messages are moved to the dead-letter queue within 30 seconds
  the work is completed within 30 seconds: the workflow is completed within 30 seconds
BS-401:
  the work goes on within 30 seconds, and no finished step is repeated: the workflow continues within 30 seconds, and no finished step is repeated
  the work is completed within 90 seconds: the workflow is completed within 90 seconds
BS-403:
  the application is complete again within 30 seconds: the application is healthy again within 30 seconds
  the gateway is complete again within 30 seconds: the gateway is healthy again within 30 seconds
BS-404:
  the release is complete within 2 minutes: the deployment is complete within 2 minutes
  the release is reported as stuck within 2 minutes: the deployment is reported as stuck within 2 minutes
BS-405:
  every customer who was not served was told within 5 seconds that the database is away: every customer who was not served was told within 5 seconds that the database is down
  everything that was confirmed to them is there exactly once: everything that was confirmed to customers is stored exactly once
  the work is completed within 90 seconds: the workflow is completed within 90 seconds
  the work was started exactly once: the workflow was started exactly once
BS-501:
  the work is completed within 180 seconds: every workflow is completed within 180 seconds
  the work is completed within 60 seconds: the workflow is completed within 60 seconds
BS-502:
  at most 0.1 % of customers were turned away: at most 0.1 % of requests fail
BS-505:
  the work is completed within 60 seconds: every workflow is completed within 60 seconds
  the model for more users has more instances, and answers at least 50 % more questions: the model for more users has more pods, and answers at least 50 % more questions
DB-101:
  there is exactly one leader: the database has exactly one primary
DB-102:
  the database accepts new data again within 30 seconds: the database accepts writes again within 30 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
DB-103:
  the database accepts new data again within 30 seconds: the database accepts writes again within 30 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
  there was never more than one leading database: there was never more than one primary database
DB-104:
  the database accepts new data again within 30 seconds: the database accepts writes again within 30 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
  there was never more than one leading database: there was never more than one primary database
  the database accepts new data again within 180 seconds: the database accepts writes again within 180 seconds
  the database is complete again within 180 seconds: the database is healthy again within 180 seconds
  the loss of one of them would cost no confirmed data: the database is configured to keep all confirmed data when one server fails
DB-105:
  the database accepts new data again within 30 seconds: the database accepts writes again within 30 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
  there was never more than one leading database: there was never more than one primary database
DB-106:
  the database accepts new data again within 5 seconds: the database accepts writes again within 5 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
DB-107:
  the database accepts new data again within 10 seconds: the database accepts writes again within 10 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
DB-108:
  the database that is cut off stops confirming data within 45 seconds: the database server that is cut off stops confirming writes within 45 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
DB-109:
  the machine is empty within 5 minutes: the node is empty within 5 minutes
  the database accepts new data again within 30 seconds: the database accepts writes again within 30 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
DB-110:
  the loss of one of them would cost no confirmed data: the database is configured to keep all confirmed data when one server fails
  the database accepts new data again within 60 seconds: the database accepts writes again within 60 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
DB-111:
  the database accepts new data again within 30 seconds: the database accepts writes again within 30 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
HD-142:
  it is refused because only 10 pieces are left: the order is refused because only 10 pieces are left
HD-181:
  the report is finished with the right figures within 60 seconds: the report is finished with the right numbers within 60 seconds
HD-182:
  the report is finished with the right figures within 60 seconds: the report is finished with the right numbers within 60 seconds
HD-183:
  the report is finished with the right figures within 60 seconds: the report is finished with the right numbers within 60 seconds
HD-201:
  the report is finished with the right figures within 60 seconds: the report is finished with the right numbers within 60 seconds
HD-243:
  customers waited between 450 milliseconds and 750 milliseconds longer meanwhile: customers waited between 450 milliseconds and 750 milliseconds longer during the failure
HD-321:
  at most 10 % of customers were turned away: at most 10 % of requests fail
HD-361:
  the gateway is complete again within 60 seconds: the gateway is healthy again within 60 seconds
  the stock service is complete again within 60 seconds: the stock service is healthy again within 60 seconds
HD-363:
  the release is complete within 2 minutes: the deployment is complete within 2 minutes
  the release is reported as stuck within 2 minutes: the deployment is reported as stuck within 2 minutes
HD-381:
  all of this is counted exactly once: the metrics count every request exactly once
JS-1001:
  every status page says within 6 seconds that the background worker is missing: every status page says within 6 seconds that the background worker is unavailable
  every status page says within 6 seconds that the cache is missing: every status page says within 6 seconds that the cache is unavailable
  every status page says within 6 seconds that the database is missing: every status page says within 6 seconds that the database is unavailable
JS-1002:
  all of this is counted exactly once: the metrics count every request exactly once
JS-1003:
  it is known how busy every instance was in the last 60 seconds: the CPU and memory metrics of every pod are at most 60 seconds old
JS-1051:
  the pod may use 20 % of a CPU core and 128 MiB of memory, unless the profile sets other values: the pod gets the profile's limits, in the example 20 % of a CPU core and 128 MiB of memory
JS-1052:
  at least 10 % of every resource is left: at least 10 % of every resource quota is left at the system's maximum size
JS-1101:
  the release is complete within 180 seconds: the deployment is complete within 180 seconds
JS-1102:
  the release is reported as stuck within 75 seconds: the deployment is reported as stuck within 75 seconds
JS-1151:
  the whole system is complete again within 180 seconds: the whole system is healthy again within 180 seconds
JS-1152:
  the whole system is complete again within 120 seconds: the whole system is healthy again within 120 seconds
JS-202:
  its owner sees exactly one branch and one till: the owner sees exactly one branch and one till
JS-204:
  the salesperson finds it within 2 seconds: the salesperson finds the ring within 2 seconds
JS-207:
  all of this succeeds within 30 seconds: the whole journey succeeds within 30 seconds
JS-404:
  the gold price is at most 20 seconds old from then on: the gold price never gets older than 20 seconds
  a new gold price comes exactly once every 10 seconds: the gold price is updated exactly once every 10 seconds
  at most 3 new gold prices are missing: at most 3 updates of the gold price were missed
JS-405:
  the background worker is complete again within 90 seconds: the background worker is healthy again within 90 seconds
JS-501:
  there is exactly one leader: the database has exactly one primary
  2 copies follow it: the database has 2 replicas that follow the primary
  the sale is on both copies within 2 seconds: the sale is on both replicas within 2 seconds
JS-502:
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
  there was never more than one leading database: there was never more than one primary database
JS-503:
  every part of the shop uses the new leader within 10 seconds: every part of the shop uses the new primary within 10 seconds
JS-504:
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
JS-505:
  every part of the shop uses the new leader within 10 seconds: every part of the shop uses the new primary within 10 seconds
JS-506:
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
  there was never more than one leading database: there was never more than one primary database
JS-507:
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
JS-508:
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
  there was never more than one leading database: there was never more than one primary database
JS-509:
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
JS-510:
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
JS-511:
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
JS-512:
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
  there was never more than one leading database: there was never more than one primary database
JS-601:
  there is exactly one leader: the cache has exactly one primary
  2 copies follow it: the cache has 2 replicas that follow the primary
JS-602:
  the cache accepts new data again within 30 seconds: the cache accepts writes again within 30 seconds
JS-603:
  another cache server leads within 10 seconds: a new primary cache server is elected within 10 seconds
  the cache is complete again within 60 seconds: the cache is healthy again within 60 seconds
JS-604:
  there was never more than one leading cache server: there was never more than one primary cache server
  the cache is complete again within 60 seconds: the cache is healthy again within 60 seconds
JS-605:
  another cache server leads within 10 seconds: a new primary cache server is elected within 10 seconds
  the cache is complete again within 60 seconds: the cache is healthy again within 60 seconds
JS-607:
  the cache refuses new data within 5 seconds: the cache refuses writes within 5 seconds
  the cache accepts new data again within 30 seconds: the cache accepts writes again within 30 seconds
JS-701:
  the cache is complete again within 60 seconds: the cache is healthy again within 60 seconds
JS-703:
  the copy answers within 60 minutes: the restored database accepts writes within 60 minutes
  the copy has everything that was confirmed until 15 minutes before: the restored database has lost at most the last 15 minutes of data
JS-801:
  the application is complete again within 60 seconds: the application is healthy again within 60 seconds
  the front is complete again within 60 seconds: the proxy is healthy again within 60 seconds
  the background worker is complete again within 90 seconds: the background worker is healthy again within 90 seconds
  the scheduler is complete again within 60 seconds: the scheduler is healthy again within 60 seconds
  the cache watcher is complete again within 60 seconds: the Sentinel is healthy again within 60 seconds
JS-802:
  at most 1 % of customers were turned away: at most 1 % of requests fail
  the shop was never away for longer than 1 second: the shop is never down for longer than 1 second
JS-803:
  it receives no more requests after 8 seconds: the hanging pod receives no more requests after 8 seconds
  the application is complete again within 60 seconds: the application is healthy again within 60 seconds
JS-804:
  every instance reports within 12 seconds that the database is missing: every pod reports within 12 seconds that the database is unavailable
JS-805:
  it may stop only one of each: the second pod keeps running until the first one is replaced
JS-806:
  the whole system is complete again within 120 seconds: the whole system is healthy again within 120 seconds
JS-851:
  it is known how busy every instance was in the last 60 seconds: the CPU and memory metrics of every pod are at most 60 seconds old
  the number of instances is as agreed again within 60 seconds: the number of pods is back between its minimum and maximum within 60 seconds
JS-852:
  enough instances serve them within 2 minutes: enough pods serve the customers within 2 minutes
  the extra instances are stopped within 5 minutes after the rush: the extra pods are stopped within 5 minutes after the rush
  at most 0.1 % of customers were turned away: at most 0.1 % of requests fail
JS-853:
  enough instances serve them within 2 minutes: enough pods serve the customers within 2 minutes
  the extra instances are stopped within 5 minutes after the rush: the extra pods are stopped within 5 minutes after the rush
  at most 0.1 % of customers were turned away: at most 0.1 % of requests fail
JS-854:
  enough instances serve them within 2 minutes: enough pods serve the customers within 2 minutes
  the extra instances are stopped within 5 minutes after the rush: the extra pods are stopped within 5 minutes after the rush
  at most 0.1 % of customers were turned away: at most 0.1 % of requests fail
JS-951:
  every running instance has served at least one of them: every running pod has served at least one request
PC-112:
  for 2 seconds the other workloads are left alone: for 2 seconds the other workloads are not disturbed
PC-117:
  for 2 seconds the other workloads are left alone: for 2 seconds the other workloads are not disturbed
PC-221:
  GitHub was asked once for each step: GitHub was called once for each step of the sign-in
PC-302:
  every gateway uses the announced schedulers within 7 seconds: every gateway uses the schedulers from service discovery within 7 seconds
PC-303:
  every gateway uses the announced schedulers within 7 seconds: every gateway uses the schedulers from service discovery within 7 seconds
PC-304:
  the scheduler is complete again within 60 seconds: the scheduler is healthy again within 60 seconds
  every gateway uses the announced schedulers within 7 seconds: every gateway uses the schedulers from service discovery within 7 seconds
PC-306:
  every gateway uses the announced schedulers within 7 seconds: every gateway uses the schedulers from service discovery within 7 seconds
PC-503:
  for 10 seconds the other workloads are left alone: for 10 seconds the other workloads are not disturbed
PC-508:
  for 2 seconds the other workloads are left alone: for 2 seconds the other workloads are not disturbed
PC-509:
  for 10 seconds the other workloads are left alone: for 10 seconds the other workloads are not disturbed
  for 2 seconds the other workloads are left alone: for 2 seconds the other workloads are not disturbed
PC-623:
  for 10 seconds the other workloads are left alone: for 10 seconds the other workloads are not disturbed
  for 2 seconds the other workloads are left alone: for 2 seconds the other workloads are not disturbed
PC-702:
  more than 95 % of each kind run within 60 seconds: more than 95 % of the workloads of each kind run within 60 seconds
PC-710:
  the release is complete within 2 minutes: the deployment is complete within 2 minutes
PG-101:
  there is exactly one leader: the database has exactly one primary
PG-102:
  the database accepts new data again within 30 seconds: the database accepts writes again within 30 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
PG-103:
  the database accepts new data again within 30 seconds: the database accepts writes again within 30 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
  there was never more than one leading database: there was never more than one primary database
PG-104:
  the database accepts new data again within 30 seconds: the database accepts writes again within 30 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
  there was never more than one leading database: there was never more than one primary database
PG-105:
  the database accepts new data again within 30 seconds: the database accepts writes again within 30 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
  there was never more than one leading database: there was never more than one primary database
PG-106:
  the database accepts new data again within 5 seconds: the database accepts writes again within 5 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
PG-107:
  the database accepts new data again within 10 seconds: the database accepts writes again within 10 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
PG-108:
  the database accepts new data again within 45 seconds: the database accepts writes again within 45 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
  there was never more than one leading database: there was never more than one primary database
PG-109:
  the database accepts new data again within 180 seconds: the database accepts writes again within 180 seconds
  the database is complete again within 180 seconds: the database is healthy again within 180 seconds
PG-110:
  every copy has the new data within 10 seconds: every replica has the new data within 10 seconds
PG-111:
  the database accepts new data again within 60 seconds: the database accepts writes again within 60 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
PG-113:
  the database that is cut off stops confirming data within 45 seconds: the database server that is cut off stops confirming writes within 45 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
PG-114:
  the machine is empty within 5 minutes: the node is empty within 5 minutes
  the database accepts new data again within 30 seconds: the database accepts writes again within 30 seconds
  the database is complete again within 120 seconds: the database is healthy again within 120 seconds
QU-101:
  the loss of one of them would cost no confirmed data: the queue is configured to keep all confirmed data when one server fails
QU-102:
  readers of the queue get messages again within 60 seconds: consumers of the queue get messages again within 60 seconds
  the queue is complete again within 180 seconds: the queue is healthy again within 180 seconds
QU-103:
  readers of the queue get messages again within 60 seconds: consumers of the queue get messages again within 60 seconds
  the queue is complete again within 180 seconds: the queue is healthy again within 180 seconds
  the loss of one of them would cost no confirmed data: the queue is configured to keep all confirmed data when one server fails
QU-104:
  readers of the queue get messages again within 60 seconds: consumers of the queue get messages again within 60 seconds
  the queue is complete again within 180 seconds: the queue is healthy again within 180 seconds
QU-105:
  the queue is complete again within 180 seconds: the queue is healthy again within 180 seconds
QU-106:
  the machine is empty within 5 minutes: the node is empty within 5 minutes
  the queue is complete again within 180 seconds: the queue is healthy again within 180 seconds
RD-101:
  there is exactly one leader: the cache has exactly one primary
RD-102:
  the cache accepts new data again within 30 seconds: the cache accepts writes again within 30 seconds
  the cache is complete again within 120 seconds: the cache is healthy again within 120 seconds
RD-103:
  another cache server leads within 30 seconds: a new primary cache server is elected within 30 seconds
  the cache accepts new data again within 30 seconds: the cache accepts writes again within 30 seconds
  the cache is complete again within 60 seconds: the cache is healthy again within 60 seconds
RD-104:
  the cache accepts new data again within 30 seconds: the cache accepts writes again within 30 seconds
  the cache is complete again within 120 seconds: the cache is healthy again within 120 seconds
  another cache server leads within 30 seconds: a new primary cache server is elected within 30 seconds
  the cache is complete again within 60 seconds: the cache is healthy again within 60 seconds
RD-105:
  the cache is complete again within 60 seconds: the cache is healthy again within 60 seconds
RD-106:
  another cache server leads within 30 seconds: a new primary cache server is elected within 30 seconds
  the cache accepts new data again within 30 seconds: the cache accepts writes again within 30 seconds
RD-108:
  the cache accepts new data again within 30 seconds: the cache accepts writes again within 30 seconds
  the cache is complete again within 120 seconds: the cache is healthy again within 120 seconds
RD-109:
  the cache is complete again within 120 seconds: the cache is healthy again within 120 seconds
  the cache accepts new data again within 120 seconds: the cache accepts writes again within 120 seconds
RD-110:
  the cache server that is cut off stops confirming data within 15 seconds: the cache server that is cut off stops confirming writes within 15 seconds
  the cache is complete again within 120 seconds: the cache is healthy again within 120 seconds
RD-111:
  the machine is empty within 5 minutes: the node is empty within 5 minutes
  the cache accepts new data again within 30 seconds: the cache accepts writes again within 30 seconds
  the cache is complete again within 120 seconds: the cache is healthy again within 120 seconds
SV-101:
  all checks pass within 3 seconds: the listings service passes every check within 3 seconds
SV-110:
  all checks pass within 10 seconds: the marketplace passes every check within 10 seconds
SV-304:
  no customer goes back and forth between the two sides: no customer goes back and forth between monolith and listings service
SV-306:
  no customer goes back and forth between the two sides: no customer goes back and forth between monolith and listings service
SV-309:
  all of this is counted exactly once: the metrics count every request exactly once
SV-404:
  both sides find these listings by word, category and price within 5 seconds: monolith and listings service find these listings by word, category and price within 5 seconds
SV-411:
  customers are served by both sides again within 30 seconds after the failure has ended: customers are served by monolith and listings service again within 30 seconds after the failure has ended
  everything that was confirmed to them is there exactly once: everything that was confirmed to customers is stored exactly once
SV-502:
  at most 0.1 % of customers were turned away: at most 0.1 % of requests fail
SV-503:
  at most 0.1 % of customers were turned away: at most 0.1 % of requests fail
SV-507:
  at most 0.1 % of customers were turned away: at most 0.1 % of requests fail
SV-603:
  customers are served by both sides again within 30 seconds after the failure has ended: customers are served by monolith and listings service again within 30 seconds after the failure has ended
  everything that was confirmed to them is there exactly once: everything that was confirmed to customers is stored exactly once
SV-605:
  customers are served by both sides again within 30 seconds after the failure has ended: customers are served by monolith and listings service again within 30 seconds after the failure has ended
  everything that was confirmed to them is there exactly once: everything that was confirmed to customers is stored exactly once
SV-701:
  everything that was confirmed to them is there exactly once: everything that was confirmed to customers is stored exactly once
  customers are served by both sides again within 30 seconds: customers are served by monolith and listings service again within 30 seconds
  customers are served by both sides again within 45 seconds: customers are served by monolith and listings service again within 45 seconds
SV-702:
  the release is complete within 2 minutes: the deployment is complete within 2 minutes
SV-703:
  customers are served by both sides again within 30 seconds after the failure has ended: customers are served by monolith and listings service again within 30 seconds after the failure has ended
  everything that was confirmed to them is there exactly once: everything that was confirmed to customers is stored exactly once
WB-103:
  at most 1 % of customers were turned away: at most 1 % of requests fail
  the website was never away for longer than 1 second: the website is never down for longer than 1 second
WB-104:
  the release is complete within 5 minutes: the deployment is complete within 5 minutes
WB-105:
  it receives no more requests after 10 seconds: the hanging pod receives no more requests after 10 seconds
  the website is complete again within 60 seconds: the website is healthy again within 60 seconds
WB-107:
  everything that was confirmed to them is there exactly once: everything that was confirmed to customers is stored exactly once
WB-108:
  it may stop only one of each: the second pod keeps running until the first one is replaced
WB-109:
  enough instances serve them within 2 minutes: enough pods serve the customers within 2 minutes
  the extra instances are stopped within 5 minutes after the rush: the extra pods are stopped within 5 minutes after the rush
WB-113:
  the machine is empty within 5 minutes: the node is empty within 5 minutes
WB-115:
  everything that was confirmed to them is there exactly once: everything that was confirmed to customers is stored exactly once
