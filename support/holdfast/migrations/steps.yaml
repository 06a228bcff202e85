# The step wordings of earlier releases, with today's. See steps.py.

# A word of a former step -> the synonyms that could stand in its place.
synonyms:
  an instance: [a pod, one pod, one instance]
  instance: [pod]
  instances: [pods]
  machine: [node]
  leading: [primary, master]
  leader: [primary, master]
  released: [deployed]
  front: [proxy]
  entrance: [ingress]
  figures: [metrics]
  customer: [user, visitor]
  customers: [users, visitors]
  website: [site]
  database: [db, DB, database server]

# Former step -> the steps that together do and check the same. If only today's has {store}, that is the store which
# an earlier step of the scenario has looked up.
steps:
  "the system has this quota, unless the profile sets other values:":
    - "the system has the quota that the profile lists, which in the example is:"
  "the autoscaler has these settings, unless the profile sets other values:":
    - "the autoscaler has the settings that the profile lists, which in the example are:"
  the pod may use {cpu} of a CPU core and {memory} MiB of memory, unless the profile sets other values:
    - the pod gets the profile's limits, in the example {cpu} of a CPU core and {memory} MiB of memory
  no part of the cloud has a deliberate defect switched on:
    - every part of the cloud answers without an error
  the operator runs the nine readiness checks of the marketplace:
    - the readiness of the marketplace is looked up
  the operator checks the health of the listings service:
    - the health of the listings service is looked up
  meanwhile {actions} one after the other:
    - "{actions} one after the other"
  meanwhile {actions} at the same moment:
    - "{actions} at the same moment"
  the application runs with as few instances as agreed:
    - the application runs with its minimum number of pods
  the website runs with as few instances as agreed:
    - the website runs with its minimum number of pods
  the number of instances is as agreed again within {limit}:
    - the number of pods is back between its minimum and maximum within {limit}
  enough instances serve them within {limit}:
    - enough pods serve the customers within {limit}
  the extra instances are stopped within {limit} after the rush:
    - the extra pods are stopped within {limit} after the rush
  a program that {its_demand} is started:
    - a pod that {its_demand} is started
  nothing of it remains:
    - the refused pod does not exist
  it gets exactly the agreed share:
    - the pod gets the default CPU and memory that the profile lists
  at least {share} of every resource is left:
    - at least {share} of every resource quota is left at the system's maximum size
  every instance uses {what}:
    - every pod uses {what}
  customers visit the website through every entrance:
    - customers visit the website through every ingress address
  browsers check the certificate of the website at every entrance:
    - browsers check the certificate of the website at every ingress address
  every running instance has served at least one of them:
    - every running pod has served at least one request
  they are told that there is no such shop:
    - the customers are told that there is no such shop
  it is accepted {proviso}:
    - the same request is accepted {proviso}
  it is refused everywhere within {limit} because {reason}:
    - the old session is refused everywhere within {limit} because {reason}
  everybody gets the same answer:
    - every attempt gets the same answer
  exactly one of them succeeds:
    - exactly one of these requests succeeds
  access and session end at the agreed times, give or take {slack}:
    - access token and session expire at the times that the profile lists, plus or minus {slack}
  the last attempt is refused, with a time to come back:
    - the last attempt is refused, and the answer gives the waiting time
  every good question is answered by the right model:
    - every valid question is answered by the right model
  the totals are the sums of the single records:
    - the usage totals are the sums of the single records
  the model for more users has more instances, and answers at least {share} more questions:
    - the model for more users has more pods, and answers at least {share} more questions
  the one for more users has more instances, and answers at least {share} more questions:
    - the model for more users has more pods, and answers at least {share} more questions
  ended sessions, revoked keys and unknown keys have opened nothing:
    - ended sessions, revoked keys and unknown keys were never accepted
  every customer who was not served was told within {limit} that the database is away:
    - every customer who was not served was told within {limit} that the database is down
  whoever was not served was told within {limit} that the database is away:
    - every customer who was not served was told within {limit} that the database is down
  it shows within {limit} that every part works:
    - the health check shows within {limit} that every part works
  it names the {one} and the {other}, and nothing else:
    - the health check names the {one} and the {other}, and nothing else
  there are a small, cheap cluster and a large, dear one:
    - there are a small, cheap cluster and a large, expensive cluster
  the work has come as far as {reached}:
    - the workflow reaches {reached}
  the operator asks which clusters are fit for {wish}:
    - the operator asks which clusters are suitable for {wish}
  the work is completed within {limit}:
    - the workflow is completed within {limit}
  the steps of the work were reported in order, and the progress never went back:
    - the steps of the workflow were reported in order, and the progress never went back
  its steps were reported in order, and nothing went back:
    - the steps of the workflow were reported in order, and the progress never went back
  it was not offered before its last step:
    - the model was not offered to customers before the last step
  it is really there, once and as it was entered:
    - the model runs exactly once, with the settings that were entered
  nothing of the cancelled work is left after {limit}:
    - nothing of the cancelled workflow is left after {limit}
  nothing of it is left after {limit}:
    - nothing of the model is left after {limit}
  the work was started exactly once:
    - the workflow was started exactly once
  the work goes on within {limit}, and no finished step is repeated:
    - the workflow continues within {limit}, and no finished step is repeated
  the form is where it was, or has failed with the reason:
    - the form is still at the same step, or shows why it has failed
  the operator can go on within {limit} after the failure has ended:
    - the operator can continue within {limit} after the failure has ended
  every step is reported within {limit} after the failure has ended:
    - every step of the workflow is reported within {limit} after the failure has ended
  both messages are set aside within {limit}:
    - both messages are moved to the dead-letter queue within {limit}
  both are set aside within {limit}:
    - both messages are moved to the dead-letter queue within {limit}
  no model can be deployed to it:
    - no model can be deployed to the cluster
  all of this took at most {limit}:
    - the whole scenario took at most {limit}
  all of this is counted exactly once:
    - the metrics count every request exactly once
  no count ever goes down:
    - no counter in the metrics ever goes down
  it is known how busy every instance was in the last {age}:
    - the CPU and memory metrics of every pod are at most {age} old
  every line in the logs says when, where and what:
    - every log line says what happened, when and where
  every answer has the number of its request:
    - every answer has the ID of its request
  every answer has a new number:
    - every answer has a new request ID
  the old number is in no log:
    - no log contains the invalid request ID
  '{number} customers open the page of the product at each instance of the {part}':
    - '{number} customers open the page of the product at each pod of the {part}'
  the right {part} is shown, and the other figure is marked as missing:
    - the right {part} is shown, and the other value is marked as missing
  the right {part} is shown, and the rest is said to be missing:
    - the right {part} is shown, and the other value is marked as missing
  it is refused, and the customer is told how many pieces are left:
    - the order is refused, and the customer is told how many pieces are left
  support finds that number in the logs of the gateway and of both services:
    - the request ID is in the logs of the gateway and of both services
  it is refused because only {pieces} are left:
    - the order is refused because only {pieces} are left
  the report is finished with the right figures within {limit}:
    - the report is finished with the right numbers within {limit}
  somebody {staff} the right token simulates a failure of the stock service:
    - a caller {staff} the right token simulates a failure of the stock service
  it says that every service works:
    - the health check says that every service works
  it says that only the {service} does not work:
    - the health check says that only the {service} does not work
  customers open known and unknown products, and send good, faulty and too large orders:
    - customers open pages and place orders, some valid and some invalid
  customers look at goods, mistype, and buy what is there and what is not:
    - customers open pages and place orders, some valid and some invalid
  the {its_person} signs in at each instance, one after the other:
    - the {its_person} signs in at each pod, one after the other
  each of these sign-ins is valid at every instance:
    - each of these sign-ins is valid at every pod
  each shop looks through all its lists and searches:
    - each shop opens all its lists and searches for goods
  each shop sees only what is its own:
    - each shop sees only its own data
  everything that belongs to a shop is protected from the others:
    - the database protects the data of each shop from all other shops
  both shops search, look, park baskets and sell at the same time:
    - both shops search, view goods, park baskets and sell at the same time
  the people of both shops are at work:
    - the staff of both shops are at work
  the people of "{company}" try to go on:
    - the staff of "{company}" try to keep working
  the people of "{company}" can go on working:
    - the staff of "{company}" can work as usual
  its owner sees exactly one branch and one till:
    - the owner sees exactly one branch and one till
  the salesperson finds it within {limit}:
    - the salesperson finds the ring within {limit}
  all of this succeeds within {limit}:
    - the whole journey succeeds within {limit}
  '"{company}" goes through a day of sales, a rush, refused sales and corrections of the stock':
    - '"{company}" has a busy day with sales, refused sales and stock corrections'
  people sign in, mistype their passwords, sell, and order background work:
    - the staff sign in, mistype their passwords, sell, and start background jobs
  the basket is found on the leading cache server:
    - the basket is stored on the primary cache server
  the sale is on both copies within {limit}:
    - the sale is on both replicas within {limit}
  every part of the shop uses the new leader within {limit}:
    - every part of the shop uses the new primary within {limit}
  every instance reports within {limit} that the database is missing:
    - every pod reports within {limit} that the database is unavailable
  every instance of the application is busy with requests that take long:
    - every pod of the application is busy with long requests
  every instance of the application is asked all the time whether it works:
    - the health of every pod of the application is being monitored
  the gold price is at most {limit} old from then on:
    - the gold price never gets older than {limit}
  a new gold price comes exactly once every {period}:
    - the gold price is updated exactly once every {period}
  at most {missing} new gold prices are missing:
    - at most {missing} updates of the gold price were missed
  the other workers went on without losing a valuation:
    - the other workers continued without losing a valuation
  somebody sends {message}:
    - a caller sends {message}
  the correct request beside it is accepted:
    - a correct request of the same kind is accepted
  GitHub was asked once for each step:
    - GitHub was called once for each step of the sign-in
  no answer holds a secret of the platform or of GitHub:
    - no answer contains a secret of the platform or of GitHub
  this server has three more that run, and eleven on their way from a slow repository:
    - this server runs three more workloads, and is fetching eleven from a slow repository
  the figures of all parts have been read:
    - the metrics of all parts have been read
  exactly one scheduler leads at each of {looks} looks:
    - exactly one scheduler leads in each of {looks} checks
  it is registered with its size and labels within {limit} after its start:
    - the new server is registered with its size and labels within {limit} after its start
  a workload runs on it within {limit} after its start:
    - the new server runs a workload within {limit} after its start
  its workloads run on other servers within {limit}:
    - the workloads of this server run on other servers within {limit}
  it is placed on the only server that fits:
    - the workload is placed on the only server that fits
  each server has got exactly as many as it has room for:
    - each server has got exactly as many workloads as it has room for
  no server has more than {most} workloads more than another:
    - the fullest server has at most {most} workloads more than the emptiest
  no order is lost, doubled, or carried out although it was refused:
    - no order is lost, duplicated, or carried out although it was refused
  orders were refused with the reason meanwhile:
    - orders during the failure were refused with the reason
  more than {share} of each kind run within {limit}:
    - more than {share} of the workloads of each kind run within {limit}
  memory, files, threads, disks and records are back at their level within {limit}:
    - memory, files, threads, disks and records are back at their earlier level within {limit}
  the figures show exactly these requests, workloads and repairs:
    - the metrics show exactly these requests, workloads and repairs
  the figures have no series for single workloads:
    - the number of metrics does not grow with the number of workloads
  the logs tell its course in the order of time within {limit}, and no error:
    - the logs show the repaired order step by step within {limit}, and no error
  it has written something into its volume:
    - the web server has written a file into its volume
  somebody else runs a program with a similar name there:
    - this server runs a program with a similar name that the platform did not start
  the customer {goal} it:
    - the customer {goal} the web server
  it is {what} on its server:
    - the web server is {what} on its server
  it is shown as {status} within {limit}:
    - the workload is shown as {status} within {limit}
  every status has followed the server within {limit}, and none went before it:
    - the status showed every change on the server within {limit}, and never too early
  nothing of it is left within {limit}:
    - nothing of the removed workload is left within {limit}
  it has exactly the settings that were ordered:
    - the workload has exactly the settings that were ordered
  its volume still holds what it has written:
    - the volume of the web server still holds the file
  it was started exactly once:
    - the workload was started exactly once
  its port has answered again within {limit}:
    - the port of the web server has answered again within {limit}
  the platform has repaired it exactly once:
    - the platform has repaired the web server exactly once
  it is not repaired a second time after the failure has ended:
    - the web server is not repaired a second time after the failure has ended
  for {span} the other workloads are left alone:
    - for {span} the other workloads are not disturbed
  it was tried {attempts} times, with growing pauses:
    - the failed workload was tried {attempts} times, with growing pauses
  for {span} it is not tried again:
    - for {span} the failed workload is not tried again
  it is tried again within {limit}:
    - the failed workload is tried again within {limit}
  it is refused because {reason}:
    - the request is refused because {reason}
  everybody else is told that too few are left:
    - the other sales are refused because too little is in stock
  the monolith is set to leave a failing listings service alone for {pause}:
    - the circuit breaker of the monolith is set to stay open for {pause}
  '{number} {people} come after each of these changes of the roll-out:':
    - '{number} {people} use the marketplace after each of these roll-out changes:'
  the log of the monolith names each mistyped share:
    - the log of the monolith names each mistyped percentage
  its log names each mistyped share:
    - the log of the monolith names each mistyped percentage
  the announced share of customers is served by the listings service each time:
    - the listings service serves the chosen percentage of customers each time
  the announced share of them is moved each time:
    - the listings service serves the chosen percentage of customers each time
  no customer goes back and forth between the two sides:
    - no customer goes back and forth between monolith and listings service
  both sides find these listings by word, category and price within {limit}:
    - monolith and listings service find these listings by word, category and price within {limit}
  both sides find them by word, category and price within {limit}:
    - monolith and listings service find these listings by word, category and price within {limit}
  all checks pass within {limit}:
    - the marketplace passes every check within {limit}
  the listings service was asked once for each request, and has answered itself:
    - the listings service was asked once for each request, and the monolith passed on its answer
  nobody was told that the listing does not exist:
    - no customer was told that an existing listing does not exist
  it has taken {trials} successful trials:
    - the circuit breaker has closed after {trials} successful trial calls
  the log tells who answered each request, and why:
    - the log shows which program answered each request, and why
  the listings service knows the customer by the customer's own sign-in:
    - the listings service has received the customer's own sign-in
  for {span} nothing is copied:
    - for {span} no listing is copied to the listings service
  one machine that may be switched off carries {load}:
    - '{load} runs on a node that may be switched off'
  the {store} "{name}" that it uses is silent for {span}:
    - the {store} "{name}" that it uses does not respond for {span}
  customers keep ordering work that is done in the background:
    - customers keep starting background jobs
  there is exactly one leader:
    - the {store} has exactly one primary
  its address always leads to a server that takes changes:
    - the address of the {store} always leads to its primary
  all others copy it:
    - every replica of the {store} follows the primary
  its loss would cost no confirmed data:
    - the {store} is configured to keep all confirmed data when its primary fails
  all of them are there and up to date:
    - every server of the {store} is running and up to date
  the loss of one of them would cost no confirmed data:
    - the {store} is configured to keep all confirmed data when one server fails
  '{copies} copies follow it':
    - the {store} has {copies} replicas that follow the primary
  each address leads to exactly the instances that work:
    - each internal address leads to all of its ready pods, and to no others
  the front calls the application at its internal address:
    - the proxy calls the application at its internal address
  nothing that only the former leader had stored is left:
    - the unconfirmed writes of the former primary are gone
  the remaining copy has every sale before it is confirmed:
    - the remaining replica has every sale before it is confirmed
  every copy has the new data within {limit}:
    - every replica has the new data within {limit}
  a copy that stays away cannot fill the disk of the leader:
    - a replica that stays down cannot fill the disk of the primary
  the copies accept no changes of their own:
    - the replicas refuse direct writes
  a program on this machine keeps writing to the leading database:
    - a client on this node keeps writing to the primary database
  data has been saved in the database for one round of its backup:
    - data has been written to the database for one backup interval
  the backup as it is now is restored beside the live database:
    - the latest backup is restored next to the live database
  the copy answers within {limit}:
    - the restored database accepts writes within {limit}
  the copy answers within the agreed time:
    - the restored database accepts writes within the time that the profile allows
  the copy has everything that was confirmed until {limit} before:
    - the restored database has lost at most the last {limit} of data
  the copy lacks no more than the agreed loss:
    - the restored database has lost no more data than the profile allows
  the {store} accepts new data again in the promised time:
    - the {store} accepts writes again within the time that the profile allows
  the {store} has no wrong data, and what it has lost is counted:
    - the {store} is not empty and has no wrong data
  a reader takes the messages from the {store}:
    - a consumer reads the messages from the {store}
  readers of the {store} get messages again within {limit}:
    - consumers of the {store} get messages again within {limit}
  another {store} leads:
    - a new primary {store} is elected
  another {store} leads within {limit}:
    - a new primary {store} is elected within {limit}
  the {store} accepts new data again within {limit}:
    - the {store} accepts writes again within {limit}
  the {store} that is cut off stops confirming data within {limit}:
    - the {store} that is cut off stops confirming writes within {limit}
  the machine is empty within {limit}:
    - the node is empty within {limit}
  the {part} is complete again within {limit}:
    - the {part} is healthy again within {limit}
  everything that was confirmed to them is there exactly once:
    - everything that was confirmed to customers is stored exactly once
  no instance of the {part} has restarted:
    - no pod of the {part} has restarted
  no instance of the website was restarted meanwhile:
    - no pod of the website was restarted during the outage
  no instance of the application was taken out of service:
    - no pod of the application was taken out of service
  every part that stores no data runs on another machine:
    - every part that stores no data runs on another node
  the cache refuses new data within {limit}:
    - the cache refuses writes within {limit}
  no cache server has thrown anything away for want of memory:
    - no cache server has dropped data because its memory was full
  another server or a disk has a copy of its data:
    - the data of the {store} is also on a replica or on a disk
  maintenance tries to stop two instances of each part at once:
    - maintenance tries to stop two pods of the same service at once
  the release is complete within {limit}:
    - the deployment is complete within {limit}
  the release is reported as stuck within {limit}:
    - the deployment is reported as stuck within {limit}
  it receives no more requests after {limit}:
    - the hanging pod receives no more requests after {limit}
  no customer of the other instances was turned away:
    - no requests to the other pods fail
  it may stop only one of each:
    - the second pod keeps running until the first one is replaced
  a program keeps its connection to the leading {store}:
    - a client stays connected to the primary {store}
  a program keeps its connection to one {store}:
    - a client stays connected to one {store}
  no customer was turned away:
    - no requests fail
  at most {share} of customers were turned away:
    - at most {share} of requests fail
  customers waited between {least} and {most} longer meanwhile:
    - customers waited between {least} and {most} longer during the failure
  the {site} was never away for longer than {gap}:
    - the {site} is never down for longer than {gap}
  the shop was never away for longer than {gap}:
    - the shop is never down for longer than {gap}

  # Format 1 (release c1a437c). Model-labelled, by comparing the steps of both releases.
  the budget of the shop is read:
    - the resource limits are looked up
  its figures and the sizes of a single instance are exactly the agreed ones:
    - they are exactly as agreed
  somebody wants to start something with "{demand}":
    - a pod that {demand} is started
  it is refused by the rule for that, and nothing is left behind:
    - the request is refused because it needs too much
    - the refused pod does not exist
  it is given the agreed sizes:
    - the pod gets the default CPU and memory that the profile lists
  the need at the largest size is added up, with one replacement of every part in progress:
    - the needs of the busiest day are looked up
  at least "{share}" of every line of the budget is left:
    - at least {share} of every resource quota is left at the system's maximum size
  the settings and secrets of the shop are read:
    - the settings and passwords are looked up
  no secret stands in a setting:
    - no password and no other secret can be read in the settings
  the running instances tell what they work with:
    - the settings and passwords in use are looked up
  every instance took its secrets from where they are kept:
    - every pod uses the current passwords
  every instance works with the settings as they are now:
    - every pod uses the current settings
  every instance of the application tells the configured version:
    - every pod uses the installed version
  all servers and watchers of the cache are asked who is the master:
    - the primary of the cache is looked up
  the sales person parks a basket:
    - the salesperson parks a basket
  the basket lies on the server that the name of the master leads to:
    - the basket is stored on the primary cache server
  a basket parked for "300 seconds" lies on every server of the cache:
    - a parked basket is kept on every cache server
  the cache master crashes and then every server of the cache is lost in turn:
    - every cache server is lost, one after the other
  both followers of the cache stop answering for "{span}":
    - every replica of the cache hangs for {span}
  each of them is back within "{limit}" and the basket lies unchanged on every server:
    - the cache is healthy again within {limit}
  the shop shows the basket unchanged, and its lifetime has only fallen:
    - the parked basket is still there
  at no moment two servers of the cache were master:
    - there was never more than one primary cache server
  from "{limit}" on every write is refused and none of them is stored:
    - the cache refuses writes within {limit}
  the application has its smallest size:
    - the application runs with its minimum number of pods
  the autoscaler of the application is asked what it sees and holds:
    - the rules of the automatic scaling are looked up
  somebody sets the application by hand to one instance "{side}":
    - the application is set to one pod too {side}
  a rush of customers looks through the goods for "{span}":
    - a rush of customers comes for {span}
  it sees processor and memory use, no figure older than "{limit}":
    - the CPU and memory metrics of every pod are at most {limit} old
  targets, smallest and largest size are as agreed:
    - they are exactly as agreed
  the size is within the agreed ones again within "{limit}":
    - the number of pods is back between its minimum and maximum within {limit}
  within "{limit}" as many instances serve as the demand asks for, never more than agreed:
    - enough pods serve the customers within {limit}
  all the time "{failed}" of requests failed at most, and "{share}" took "{limit}" at most:
    - at most {failed} of requests fail
    - '{share} of the served customers waited at most {limit}'
  all sources are asked who leads the database:
    - the primary of the database is looked up
  the sale is visible on "2" followers within "{limit}":
    - the sale is on both replicas within {limit}
  every follower refuses to be written to:
    - the replicas refuse direct writes
  the follower that is left is the synchronous one:
    - the remaining replica has every sale before it is confirmed
  the former leader follows the new one within "{limit}", without the rows of its own:
    - the database is healthy again within {limit}
    - the unconfirmed writes of the former primary are gone
  a customer asks for the shop under its public name:
    - 1 customers visit the shop under its public name
  '"{number}" customers ask for the shop under its public name':
    - '{number} customers visit the shop under its public name'
  a customer asks for the shop under an unknown name:
    - 1 customers visit the shop under an unknown name
  the application answers within "{limit}":
    - every answer comes within {limit}
  every one of them is answered within "{limit}":
    - every answer comes within {limit}
  the journals of the front and of the application know the question:
    - every request reaches the application
  every ready instance of the front and of the application has served at least one:
    - every running pod has served at least one request
  nobody is found there:
    - the customers are told that there is no such shop
  the question has not reached the shop:
    - no request reaches the shop
  the leading database member is on a machine that may fail:
    - the primary database runs on a node that may be switched off
  the leading database member {database_loss}:
    - the primary database {database_loss}
  the leading database member freezes for "{span}":
    - the primary database hangs for {span}
  the supervisor of the leading database member freezes for "{span}":
    - Patroni on the primary database hangs for {span}
  the volume of the leading database member is full for "{span}":
    - the disk of the primary database is full for {span}
  the {follower} of the database freezes for "{span}":
    - the {follower} of the database hangs for {span}
  the member that takes over {database_loss}:
    - the new primary database {database_loss}
  the former leader stores "10" rows of its own while another member leads:
    - the former leader stores unconfirmed writes
  all database members freeze for "{span}":
    - every database hangs for {span}
  the application is cut off from the database for "{span}":
    - the application is cut off from the database for {span}
  all instances of the shop are deleted by force at once:
    - every part of the system is killed without warning
  all machines lose their power for "{span}":
    - every node is without power for {span}
  the leader role is handed over as planned:
    - the primary database hands over to a replica
  the machine of the leading database member loses its power:
    - the node of the primary database loses its power
  a machine that may fail carries every kind of part but not the leading database member:
    - a pod of every part runs on a node that may be switched off
  the machine has its power back:
    - this node gets its power back
  that machine is cut off from the others for "{span}":
    - the node of the primary database is cut off from the network for {span}
  all database members are restarted:
    - every database is restarted
  the cache master {cache_loss}:
    - the primary cache server {cache_loss}
  the cache master stops answering for "{span}":
    - the primary cache server hangs for {span}
  all servers of the cache stop answering for "{span}":
    - every cache server hangs for {span}
  an instance of the "{part}" is deleted:
    - a pod of the {part} is shut down
  one instance of the application and one of the front {instance_loss}:
    - a pod of the application {instance_loss}
    - a pod of the proxy {instance_loss}
  every part tries every way that it needs:
    - all parts try to reach what they need
  every part tries the stores that it has no need of for "5 seconds":
    - all parts try to reach the databases and caches that they do not need
  each of these ways is answered within "{limit}":
    - every answer comes within {limit}
  not one of these ways is open:
    - every attempt is blocked
  every instance of the application is asked for all its health pages:
    - the status pages are looked up
  every instance of the "{part}" stops answering for "{span}":
    - every pod of the {part} hangs for {span}
  a sales person asks the shop "200" times and sells "20" times:
    - the salesperson opens many pages and makes some sales
  the platform is asked what every running instance uses:
    - the CPU and memory metrics are looked up
  people sign in rightly and wrongly, sell, and hand work to the background:
    - the staff sign in, mistype their passwords, sell, and start background jobs
  each page says within "{limit}" that all is well, with the agreed fields:
    - every status page says within {limit} that everything works
  when it is back every page says within "{limit}" that all is well:
    - every status page says within {limit} that everything works again
  the shop's counters have risen by exactly what it has served:
    - the metrics count every request exactly once
  no counter of any instance has ever gone back:
    - no counter in the metrics ever goes down
  the use of exactly the running instances is known within "60 seconds", none older than "60 seconds":
    - the CPU and memory metrics of every pod are at most 60 seconds old
  each request is found in the journals under its number, from the front to the worker:
    - every request can be followed through the logs
  every line of the shop's own services has the agreed fields:
    - every log line says what happened, when and where
  no line of any instance holds a password, token or key:
    - no password and no other secret can be read in the logs
  the fences between the shops are inspected in the database:
    - the access rules of the database are looked up
  '"{intruder}" tries to "{attempt}" a piece of "{victim}"':
    - '"{intruder}" tries to {attempt} a ring of "{victim}"'
  each of them sees exactly what is stored for it:
    - each shop sees only its own data
  every table with data of shops is fenced and the application cannot climb the fence:
    - the database protects the data of each shop from all other shops
  the piece is unknown to "{intruder}":
    - the request is refused because the shop has no such ring
  everything stored about the piece is unchanged:
    - nothing stored has changed
  '"{intruder}" takes a ring into stock with the "{what}" of "{victim}", in the name of "{owner}"':
    - '"{intruder}" adds a ring to the {what} of "{victim}" and names "{owner}" as its owner'
  it is refused as a mistake, and nothing of it is stored in either shop:
    - the request is refused because it contains a mistake
    - nothing stored has changed
  '"{company}" takes the same ring into stock with its own branch and category':
    - '"{company}" adds the ring to its own branch and category'
  the people of both shops are at work at every instance:
    - the staff of both shops are at work
  the platform administrator suspends "{company}":
    - the platform administrator suspends the shop "{company}"
  the platform administrator opens "{company}" again:
    - the platform administrator reopens the shop "{company}"
  both shops search, look, park and sell side by side for "20 seconds":
    - both shops search, view goods, park baskets and sell at the same time
  each of at least "200" answers to a shop carries nothing but its own:
    - each shop sees only its own data
  '"{company}" has "{number}" tills':
    - '"{company}" has {number} tills'
  all tills sell one ring at the same moment:
    - every till tries to sell one ring at the same moment
  '"{company}" goes through a day of sales, a rush, refused sales and corrections':
    - '"{company}" has a busy day with sales, refused sales and stock corrections'
  exactly "{number}" sales are confirmed under different numbers:
    - exactly {number} sales are confirmed
  the others are told how many rings are left, and left no trace:
    - the other sales are refused because too little is in stock
  stock and money of every shop of this run add up:
    - stock and money of every shop match its sales
  each of them is refused as a mistake and leaves no trace:
    - the request is refused because it contains a mistake
    - nothing stored has changed
  the sales person sells "{goods}" less "{reduction}" at "{tax}" tax:
    - the salesperson sells {goods} with {reduction} discount at {tax} tax
  the sale costs "{total}" when asked before, when confirmed and in the books:
    - the sale costs {total}
  the platform is asked for the parts of the shop:
    - the parts of the system are looked up
  every agreed part is complete "{limit}" after delivery at the latest:
    - every part was running within {limit} after the installation
  the internal addresses of the shop are looked up:
    - the internal addresses are looked up
  each address leads to exactly the ready parts behind it:
    - each internal address leads to all of its ready pods, and to no others
  every part behind an address answers within "{limit}":
    - every answer comes within {limit}
  the front asks for the health of the shop under its internal name:
    - the proxy calls the application at its internal address
  it learns within "{limit}" that the configured version of the shop is well:
    - every answer comes within {limit}
    - the answers come from the installed version
  the journal of the application knows each of these questions:
    - every request reaches the application
  the lives of all parts are looked at:
    - the restarts of all parts are looked up
  none of them has failed since delivery:
    - no part has crashed since the installation
  for "{span}" none of them is restarted, replaced or kept from running:
    - during the next {span} no part restarts
  sales are confirmed again within "{limit}":
    - customers can buy again within {limit}
  sales were interrupted for "{limit}" at most:
    - customers can buy again within {limit}
  another member takes over and sales are confirmed again within "{limit}":
    - customers can buy again within {limit}
    - a new primary database is elected
  every instance of before writes "{limit}" after the new leader at the latest, without a restart:
    - every part of the shop uses the new primary within {limit}
  it still is when the former leader has come back within "{limit}":
    - the database is healthy again within {limit}
    - every confirmed sale is stored exactly once
  when the former leader has come back within "{limit}", no confirmed sale is missing:
    - the database is healthy again within {limit}
    - every confirmed sale is stored exactly once
  every confirmed sale is stored exactly once on every member:
    - every confirmed sale is stored exactly once
  at no moment two members have confirmed {what}:
    - there was never more than one primary database
  the former leader follows again within "{limit}":
    - the database is healthy again within {limit}
  the cache accepts writes again within "{limit}":
    - the cache accepts writes again within {limit}
  every write that was confirmed with a copy is there, also when the former master is back:
    - the data that the cache has confirmed is still there
  all watchers name another server within "{limit}":
    - a new primary cache server is elected within {limit}
  every part that is bound to no machine has its full number elsewhere, in the time that the settings allow:
    - every part that stores no data runs on another node
  customers were served again within "{limit}" at every entrance that was left:
    - customers can buy again within {limit}
  the whole shop is at full strength again within "{limit}", with no restart unexplained:
    - the whole system is healthy again within {limit}
  every label, setting and size of the shop is as it was before the first fault:
    - every setting is as it was before the first failure
  sales are confirmed again within "{limit}" of the second failure:
    - customers can buy again within {limit} after the second loss
  until then every customer is refused with a reason, within "{limit}":
    - customers who cannot buy are told so within {limit}
  every instance says within "{limit}" that the database is away, and all the time that it is alive:
    - every pod reports within {limit} that the database is unavailable
  sales are confirmed again "{limit}" after the leader is back at the latest:
    - customers can buy again within {limit} after the database is back
  sales are confirmed again "{limit}" after the way to it is open again at the latest:
    - customers can buy again within {limit} after the connection is back
  the shop is whole again and sells within "{limit}", no instance having restarted more than once:
    - the whole system is healthy again within {limit}
  every sale that was confirmed before the power went is stored exactly once on every member:
    - every confirmed sale is stored exactly once
  the sign-in and the basket are still there:
    - the sign-in is still there
    - the parked basket is still there
  customers of "Goldregen" look and buy "25" times a second:
    - customers are looking and buying
  customers look at the goods of "Goldregen" at every instance "5" times a second:
    - customers are looking at goods at every pod
  every instance of the application is busy with long requests:
    - every pod of the application is busy with long requests
  a release with "{defect}" is rolled out:
    - a version with {defect} is deployed
  the release is taken back:
    - the release is withdrawn
  one instance of the application hangs:
    - a pod of the application hangs
  maintenance asks each part for an instance, and for a second one at once:
    - maintenance tries to stop two pods of the same service at once
  every long request has ended well:
    - every long request was finished
  it is reported as stuck within "{limit}", with every instance of before in service:
    - the deployment is reported as stuck within {limit}
  nothing of it remains and the instances of before serve on:
    - every pod uses the old version
  it receives no more requests after "{limit}":
    - the hanging pod receives no more requests after {limit}
  it serves again after exactly one restart within "{limit}":
    - the application is healthy again within {limit}
  every look at the other instances was answered:
    - no requests to the other pods fail
  every part has given its first instance and refused its second:
    - the second pod keeps running until the first one is replaced
  '"{company}" has "{number}" rings at "{price}" in stock':
    - '"{company}" has {number} rings at {price} in stock'
  the platform administrator opens the shop "{company}":
    - the platform administrator creates the shop "{company}"
  the platform administrator opens another shop under the same short name:
    - the platform administrator creates another shop under the same short name
  the owner takes a ring with "{offence}" into stock:
    - the owner adds a ring with {offence} to the stock
  the sales person sells "{number}" ring at "{tax}" tax:
    - the salesperson sells {number} ring at {tax} tax
  a complete working day of a new shop is played through the public entrance:
    - a new shop is created and stocked and makes its first sale
  another complete working day of a new shop is played through the public entrance:
    - a new shop is created and stocked and makes its first sale
  the shop is stored in the leading database member:
    - the database has the shop exactly as confirmed
  the shop is open within "{limit}":
    - the shop is open within {limit}
  exactly the same shop, branch and till are stored:
    - the database has the shop exactly as confirmed
  nothing of the second shop is stored:
    - nothing stored has changed
  within "{limit}" the shop recognises the "{person}" by name, role and shop:
    - the {person} is recognised within {limit}
  within "{limit}" the sales person finds it in the stock list, on its own page and in the till search:
    - the salesperson finds the ring within {limit}
  the ring is stored with the same values:
    - the database has the ring exactly as confirmed
  it is refused as a mistake:
    - the request is refused because it contains a mistake
  the stock of "{company}" is as it was:
    - nothing stored has changed
  'the sale is completed within "{limit}" with these sums:':
    - 'the sale is completed within {limit} with these sums:'
  the sale has a number of its own:
    - the sale gets a number that no other sale has
  '"{number}" rings are left, in the shop and in its database':
    - '{number} rings are left'
  the sale is stored exactly once, as it was confirmed:
    - the database has the sale exactly as confirmed
  the day succeeds within "{limit}":
    - the whole journey succeeds within {limit}
  the platform administrator signs in at every instance of the application:
    - the platform administrator signs in at each pod, one after the other
  every instance honours each of these sign-ins:
    - each of these sign-ins is valid at every pod
  somebody signs in as the owner with "{credentials}":
    - somebody tries to use the shop as its owner with {credentials}
  somebody looks, sells and changes the stock with "{credentials}":
    - somebody tries to use the shop as its owner with {credentials}
  nothing stored has changed, not even the time of the owner's last sign-in:
    - nothing stored has changed
  customers of "Goldregen" buy "10" times a second:
    - customers are buying
  customers look at the goods of "Goldregen" "25" times a second:
    - customers are looking at goods
  customers look at the goods of "Goldregen" "10" times a second:
    - customers are looking at goods as usual
  every instance of the application and of the background workers has work:
    - every part of the shop is busy
  somebody asks every instance of the application how it is, and buys there:
    - the health of every pod of the application is being monitored
  the sales person has signed in on the web and parked a basket:
    - the salesperson has signed in on the website and parked a basket
  somebody writes to the cache "20" times a second and has each write copied:
    - data is being saved in the cache all the time
  somebody on the machine of the leading database member writes to it directly:
    - a client on this node keeps writing to the primary database
  no sale has failed and "{share}" of them took "{limit}" at most:
    - no requests fail
    - '{share} of the served customers waited at most {limit}'
  a visitor of "{company}" is signed in and opens the dashboard at every instance once a second:
    - the owner of "{company}" is signed in on the website
  the owner of "{company}" has the stock valued "2" times a second:
    - the owner of "{company}" keeps ordering valuations of the stock
  '"{limit}" later at the latest every instance shows the visitor''s name again':
    - the owner is recognised within {limit}
  the sign-in is stored as it was:
    - the sign-in is still there
  every valuation that was accepted is finished exactly once within "{limit}", and no other is found:
    - every accepted valuation is finished exactly once within {limit}
  the volumes of the stores are looked up:
    - the disks are looked up
  '"{company}" has "{number}" kinds of rings in stock':
    - '"{company}" has {number} kinds of rings in stock'
  a background worker is at work on a slow valuation of the stock:
    - a background worker is busy with a long valuation of the stock
  the owner has the stock valued:
    - the owner orders a valuation of the stock
  the "{worker}" that is at work on it is killed without warning:
    - '{worker} is killed without warning'
  the sales person makes "{number}" sales:
    - the salesperson makes {number} sales
  every kind of ring has been valued exactly once:
    - every kind of ring was valued exactly once
  each of them has exactly one receipt within "{limit}" after the last one:
    - every sale has exactly one receipt within {limit}
  the total of the day is the sum of its sales within "{limit}" after the last one:
    - the total of the day is right within {limit}
  for "7 seconds" no receipt is added and no total changes:
    - receipts and total stay the same afterwards
  for "40 seconds" the gold price is never older than "{limit}":
    - the gold price never gets older than {limit}
  every period of "{period}" in that time has had its price exactly once:
    - the gold price is updated exactly once every {period}
  the gold price is refreshed again within "{limit}":
    - the gold price is refreshed within {limit}
  at most "{missing}" periods of "10 seconds" have no price, and none has had it twice:
    - at most {missing} updates of the gold price were missed
  it is restarted and answers again within "{limit}":
    - the background worker is healthy again within {limit}
  meanwhile the others never paused for more than "15 seconds", and every valuation is done:
    - the other workers continued without losing a valuation

# Former step without an exact successor -> how today's steps differ, then the nearest ones. Model-labelled.
nearest:
  every agreed setting and secret is there with a real value:
    - it also checks the length of the signing key
    - they are exactly as agreed
  the key that signs the sign-ins has at least "{length}" characters:
    - the length cannot be chosen
    - they are exactly as agreed
  '"{watchers}" watchers agree on one master with "{followers}" followers':
    - the number of Sentinels is the profile's
    - the cache has exactly one primary
    - the cache has {followers} replicas that follow the primary
  a basket parked for "{span}" lies on every server of the cache:
    - it is parked for 300 seconds
    - a parked basket is kept on every cache server
  another server than the first is master of the cache:
    - 'the fault itself arranges this: remove the line'
    - a former primary of the cache is killed without warning
  the first server of the cache is restarted:
    - it first moves the primary away from that server
    - a former primary of the cache is killed without warning
  the restarted server follows the master that the watchers name:
    - it needs a time limit
    - the cache is healthy again within 60 seconds
  writes are accepted again as soon as the followers are back:
    - it needs a time limit
    - the cache accepts writes again within 30 seconds
  the extra instances are given back within "{limit}" after the rush:
    - it also checks that the size then holds for 30 seconds
    - the extra pods are stopped within {limit} after the rush
  for "{span}" the smallest size holds, and the size has not risen again since it began to fall:
    - this is part of the check for scaling down, for 30 seconds
    - the extra pods are stopped within 5 minutes after the rush
  they agree on one leader and "{followers}" followers, one of them synchronous:
    - leader, replicas and synchronous replication are checked apart
    - the database has exactly one primary
    - the database has {followers} replicas that follow the primary
    - the database is configured to keep all confirmed data when its primary fails
  the sale is visible on "{followers}" followers within "{limit}":
    - it expects two replicas
    - the sale is on both replicas within {limit}
  another member leads, exactly one timeline later:
    - it does not name the timeline
    - a new primary database is elected
  one member leads and "{followers}" followers stream again within "{limit}":
    - the number of replicas is the profile's
    - the database is healthy again within {limit}
  for "{span}" no second leader appears:
    - the time cannot be chosen
    - there was never more than one primary database
  the leading database member crashes:
    - it kills all processes of the container, not only the server
    - the primary database crashes
  the leading database member is deleted:
    - there is no graceful deletion of the primary
    - the primary database is killed without warning
    - the primary database hands over to a replica
  the leading database member <{column}>:
    - not every row of the examples has a successor
    - the primary database crashes
    - the primary database is killed without warning
  the member that takes over {loss}:
    - there are two kinds of loss
    - the new primary database crashes
    - the new primary database is killed without warning
  the former leader stores "{rows}" rows of its own while another member leads:
    - it stores 10 rows
    - the former leader stores unconfirmed writes
  the cache master {loss}:
    - there are two kinds of loss
    - the primary cache server crashes
    - the primary cache server is killed without warning
  one instance of the application and one of the front {loss}:
    - an instance is shut down or killed
    - a pod of the application is killed without warning
    - a pod of the proxy is killed without warning
  strangers outside the shop, some of them in its own colours:
    - 'the attempt itself starts these pods: remove the line'
    - unknown programs outside the system try to reach the database, the cache and the application
  a stranger inside the shop who is free to call anybody:
    - 'the attempt itself starts this pod: remove the line'
    - unknown programs inside the system try to reach the database and the cache
  they try every way to the stores and to the application for "{span}":
    - it names the callers, and tries for 5 seconds
    - unknown programs outside the system try to reach the database, the cache and the application
  the stranger tries every way to the stores for "{span}":
    - it names the callers, and tries for 5 seconds
    - unknown programs inside the system try to reach the database and the cache
  every part tries the stores that it has no need of for "{span}":
    - it tries for 5 seconds
    - all parts try to reach the databases and caches that they do not need
  a sales person asks the shop "{requests}" times and sells "{sales}" times:
    - the numbers cannot be chosen
    - the salesperson opens many pages and makes some sales
  every detailed health page names exactly that as missing, answered within "{limit}":
    - it names the part, and the limit is for noticing, not for one answer
    - every status page says within 6 seconds that the cache is unavailable
  the use of exactly the running instances is known within "{limit}", none older than "{age}":
    - one time stands for both
    - the CPU and memory metrics of every pod are at most {age} old
  the ring is taken into stock:
    - it also compares what is stored
    - the database has the ring exactly as confirmed
  every further call of "{company}" is refused at every instance because it is suspended:
    - it is a When and a Then
    - the staff of "{company}" try to keep working
    - the request is refused because the shop is suspended
  '"{company}" sells at every instance':
    - it tries more than selling
    - the staff of "{company}" can work as usual
  the people of "{company}" work on with the sign-ins they had:
    - it tries more than looking
    - the staff of "{company}" can work as usual
  both shops search, look, park and sell side by side for "{span}":
    - it lasts 20 seconds
    - both shops search, view goods, park baskets and sell at the same time
  each of at least "{number}" answers to a shop carries nothing but its own:
    - it needs 200 answers
    - each shop sees only its own data
  'the sales person tries sales with these mistakes:':
    - in its table "a second line above stock" is now "more rings than are in stock"
    - 'the salesperson tries one sale for each of these mistakes:'
  for "{span}" nothing of them turns up in stock, sales or receipts:
    - the time cannot be chosen
    - nothing stored has changed
  'the database tells one outcome: a restart in place or a promotion':
    - it is no check of its own
    - the database is healthy again within 120 seconds
    - there was never more than one primary database
  the history of the database tells when and why:
    - it is no check of its own
    - a new primary database is elected
  every sale that was confirmed is found stored:
    - it reads every member, so the database must be complete first
    - the database is healthy again within 120 seconds
    - every confirmed sale is stored exactly once
  every confirmed sale is stored exactly once, for the shop and on every follower:
    - it reads every member, so the database must be complete first
    - the database is healthy again within 120 seconds
    - every confirmed sale is stored exactly once
  no write that was confirmed on either side is missing:
    - it does not demand a writer on the cut-off side
    - every confirmed sale is stored exactly once
  indexes and tables of the sales are sound:
    - it is no check of its own
    - every confirmed sale is stored exactly once
  the former master is a follower and "{followers}" followers are online within "{limit}":
    - the number of replicas is the profile's
    - the cache is healthy again within {limit}
  a new instance of the "{part}" works within "{limit}":
    - it also checks the number of instances
    - the {part} is healthy again within {limit}
  the "{part}" has its full number again, without the deleted instance:
    - it needs a time limit, and also checks the replacement
    - the {part} is healthy again within 60 seconds
  customers of "{company}" look and buy "{rate}" times a second:
    - they do so at "Goldregen", 25 times a second
    - customers are looking and buying
  customers look at the goods of "{company}" at every instance "{rate}" times a second:
    - they do so at "Goldregen", 5 times a second
    - customers are looking at goods at every pod
  version "{version}" is released:
    - the version cannot be chosen
    - a new version is deployed
  the release is complete within "{limit}" and every instance reports version "{version}":
    - the version cannot be chosen
    - the deployment is complete within {limit}
    - every pod uses the new version
  the "{person}" of "{company}" signs in:
    - it names no shop, so the scenario must have only one
    - the owner signs in
    - the salesperson signs in
  'the owner takes a ring into stock that the sales person has just looked for in vain:':
    - its table has karat, weight in grams, cost price, selling price and quantity
    - 'the owner adds a ring to the stock:'
  the application calls itself ready:
    - it also checks the migrations
    - the shop is ready to sell
  no change of the database layout is missing:
    - it also checks readiness
    - the shop is ready to sell
  the stored "{person}" of "{company}" is the same:
    - it also checks that the sign-in is noted
    - the database has the person exactly as confirmed
  its sale reads the same at every instance of the application and in the leading database member:
    - it is no check of its own
    - the database has the sale exactly as confirmed
  the "{person}" of "{company}" signs in at every instance of the application:
    - it names no shop, so the scenario must have only one
    - the owner signs in at each pod, one after the other
    - the salesperson signs in at each pod, one after the other
  everything is refused as "{refusal}":
    - it names the reason
    - the request is refused because the name or password is wrong
    - the request is refused because the name or password is missing
    - the request is refused because nobody is signed in
  the sign-in is noted with its time:
    - it also compares the stored person
    - the database has the person exactly as confirmed
  customers of "{company}" buy "{rate}" times a second:
    - they do so at "Goldregen", 10 times a second
    - customers are buying
  customers look at the goods of "{company}" "{rate}" times a second:
    - they do so at "Goldregen", 25 or 10 times a second
    - customers are looking at goods
    - customers are looking at goods as usual
  somebody writes to the cache "{rate}" times a second and has each write copied:
    - it writes 20 times a second
    - data is being saved in the cache all the time
  of at least "{number}" requests none has failed:
    - the number of requests cannot be chosen
    - no requests fail
  of at least "{number}" requests at most "{share}" have failed, with no gap over "{gap}":
    - the number of requests cannot be chosen
    - at most {share} of requests fail
    - the shop is never down for longer than {gap}
  the owner of "{company}" has the stock valued "{rate}" times a second:
    - it orders 2 a second
    - the owner of "{company}" keeps ordering valuations of the stock
  a run of its own judges the promise "{promise}":
    - the verdict is checked by holdfast's own tests, so remove the scenario
  a run of its own ends in every possible way:
    - the verdict is checked by holdfast's own tests, so remove the scenario
  a run of its own is asked for a promise that no scenario checks:
    - the verdict is checked by holdfast's own tests, so remove the scenario
  report, summary and exit code of that run agree:
    - the verdict is checked by holdfast's own tests, so remove the scenario
  that run is green:
    - the verdict is checked by holdfast's own tests, so remove the scenario
  its results are kept in a folder with the time of the run:
    - the verdict is checked by holdfast's own tests, so remove the scenario
  of its promises "{kept}" are kept, "{part}" in part, "{broken}" broken:
    - the verdict is checked by holdfast's own tests, so remove the scenario
  '"{share}" of the agreed promises are known to be kept':
    - the verdict is checked by holdfast's own tests, so remove the scenario
  that run is not green and says that nothing was checked:
    - the verdict is checked by holdfast's own tests, so remove the scenario
  the earlier tests are looked up in the catalogue:
    - the verdict is checked by holdfast's own tests, so remove the scenario
  each of "{groups}" groups and "{steps}" steps has a promise that is checked:
    - the verdict is checked by holdfast's own tests, so remove the scenario
  the platform is asked how its "{area}" is:
    - a diagnosis is attached to every red scenario
    - the parts of the system are looked up
    - the primary of the database is looked up
    - the rules of the automatic scaling are looked up
  the diagnosis says so in ten lines at most:
    - 'a diagnosis is attached to every red scenario: remove the line'
  it names no cause of trouble:
    - a diagnosis is attached to every red scenario
    - no part has crashed since the installation
    - the database has exactly one primary
    - they are exactly as agreed
  '"{number}" agreed volumes are bound, each under the data of one living store':
    - the number follows from the profile
    - every database and cache server keeps its data on a disk of its own
  the owner has the stock valued "{rate}" times a second:
    - it opens the shop itself, and orders 2 a second
    - the owner of "Goldregen" keeps ordering valuations of the stock
  the valuation is finished with the right sum within "{limit}":
    - it also checks the worker's log
    - the valuation is finished with the right sum within {limit}
  the journal of the worker that did it tells of the same valuation:
    - this is part of the check of the valuation
    - the valuation is finished with the right sum within 15 seconds
  '"{finisher}" background worker finishes it with the right sum within "{limit}"':
    - which worker may finish it follows from the fault
    - the valuation is finished with the right sum within {limit}
  for "{span}" no receipt is added and no total changes:
    - it watches for 7 seconds
    - receipts and total stay the same afterwards
  for "{span}" the gold price is never older than "{limit}":
    - it watches for 40 seconds
    - the gold price never gets older than {limit}
  at most "{missing}" periods of "{period}" have no price, and none has had it twice:
    - a period is 10 seconds
    - at most {missing} updates of the gold price were missed
  meanwhile the others never paused for more than "{gap}", and every valuation is done:
    - it allows 15 seconds
    - the other workers continued without losing a valuation

# By placeholder above: former value -> today's. With "*", other values stay as they are; without it, they do not match.
values:
  cache_loss:
    crashes: crashes
    is deleted by force: is killed without warning
  database_loss:
    has all its processes killed: crashes
    is deleted by force: is killed without warning
  instance_loss:
    is deleted: is shut down
    is deleted by force: is killed without warning
  follower:
    synchronous follower: first replica
    other follower: second replica
  side:
    below the smallest size: few
    above the largest size: many
  worker:
    background worker: the busy background worker
    working process: one process of the busy background worker
  demand:
    more memory than one instance may have: needs more memory than one pod may have
    more processor time than one instance may have: needs more CPU time than one pod may have
    more than the whole budget: needs more than the whole system may have
    no sizes of its own: does not say what it needs
  offence:
    the same article number: the article number of another ring
    a price below its cost: a selling price below its cost price
  credentials:
    almost the right password: the right password without its last character
    more than the right password: the right password and one more character
    a sign-in that somebody else has signed: a forged sign-in
    an unsigned sign-in: a sign-in without a signature
    '*': true
  defect:
    an image that does not exist: a program that cannot be downloaded
    '*': true
  person:
    sales person: salesperson
    '*': true
  reduction:
    nothing: 'no'
    '*': true

# Former words of an example system, in any step -> today's.
phrases:
  people of every kind: customers and staff
  a web server with settings of every kind: a web server with its own command, variables, volume and size
  a stranger sends a false renewal code once: a stranger sends a false refresh token once
  somebody logs in once: a stranger tries to log in once
  somebody shows a session at three protected pages once: a stranger opens three protected pages with a false session, once
  somebody shows a renewal code once: a stranger sends a false refresh token once
  somebody tries every address of the gateway once: a caller tries every address of the gateway once
  signs up with the same address, also in capitals: signs up with the same email address, also in capital letters
  signs up as an administrator, and tries what only administrators may do: asks for the administrator role when signing up, and tries what only administrators may do
  signs up, calls himself an administrator, and tries what only administrators may do: signs up and then asks for the administrator role, and tries what only administrators may do
  asks for codes for the customer, an unknown address and a deleted account: asks for reset codes for the customer, an unknown address and a deleted account
  cancels the work: cancels the workflow
  logs in once more than agreed from one address: logs in once more than the limit allows from one network address
  signs up once more than agreed from one address: signs up once more than the limit allows from one network address
  renews a session once more than agreed from one address: renews a session once more than the limit allows from one network address
  logs in once more than agreed, and names another address each time: logs in once more than the limit allows, with a forged network address each time
  guesses the password from five addresses, and then has the right one: tries a wrong password from five network addresses, and then the right password
  a late message that the work has succeeded: a late message that the workflow has succeeded
  all earlier progress messages again, and then a message that the work has failed: all earlier progress messages again, and then a failure message
  every earlier message again, the newest first: all earlier progress messages again, the newest first
  a late message of success: a late message that the workflow has succeeded
  every earlier message again, and a late one of failure: all earlier progress messages again, and then a failure message
  a cluster that grants too few rights: a cluster that grants too few permissions
  a slow model for one user, and the same for two: a slow model twice, for one user and for two users
  presses the button twice: submits the form twice
  presses the button: submits the form
  adds a cluster that grants too few rights: adds a cluster that grants too few permissions
  deploys a slow model for one user, and the same for two: deploys a slow model twice, for one user and for two users
  the work was cancelled: the workflow was cancelled
  the cluster refuses the access file: the cluster refuses the kubeconfig
  a right is missing: a permission is missing
  renews the session ten times with one code at the same moment: uses one refresh token ten times at the same moment
  logs out with nothing but the renewal code: logs out with only the refresh token
  revokes an access key: revokes an API key
  lets an access key expire: lets an API key expire
  asks for six codes: asks for six reset codes
  after the agreed time: after the waiting time
  the address or the password is wrong: the email address or the password is wrong
  it belongs to somebody else: only the owner may do it
  it is still in use: the item is still in use
  it was removed before: the model was already removed
  it cannot be cancelled any more: the workflow can no longer be cancelled
  no key opens that model: the caller has no valid key for the model
  the cluster service is away: the cluster service is down
  the simulator is away: the simulator is down
  the model service is away: the model service is down
  the usage service is away: the usage service is down
  no number: no request ID
  a number that is far too long: an ID that is far too long
  a number that forges a log line: an ID that forges a log line
  an unknown kind of figures: an unknown report type
  its agent: the agent of this server
  using the cloud on new, kept and slow connections: reading and ordering workloads, some over long-lived or slow connections
  no server offers what it needs: no server has what the workload needs
  a server speaks only for itself: a server may use only its own name
  the command is not fresh: the command was used before, or was not signed just now
  no workloads are taken there: this port takes no orders
  somebody comes back from GitHub once: a person tries to finish the sign-in once
  somebody sends one command to an agent: a caller sends one command to an agent
  somebody sends one registration to a scheduler: a caller sends one registration to a scheduler
  somebody sends one heartbeat to a scheduler: a caller sends one heartbeat to a scheduler
  orders a workload for a label that only one server has: orders a workload that needs a label that only one server has
  orders a workload for a port that is free on only one server: orders a workload that needs a port that is free on only one server
  orders a workload for a label that no server has: orders a workload that needs a label that no server has
  asks for the workloads with an invalid request number: asks for the workloads with an invalid request ID
  hides commands in every text of an order: hides commands in every text field of an order
  asks for the workloads under a request number that nobody can use: asks for the workloads with an invalid request ID
  orders with a secret and signs in, while others are refused in every way: orders a workload with a secret and signs in, while strangers send forged requests
  orders something else under the same id: sends a different order with the same id
  orders under the name of somebody else: orders under a false name
  orders a workload for a server that belongs to the test: orders a workload for a test server that records its commands
  the announced schedulers: the schedulers from service discovery
  a job that ends well: a job that succeeds
  a program that ends at once: a program that crashes at once
  web servers, jobs of a minute and repositories that take half a minute: quick and slow workloads
  slow repositories: workloads from slow repositories
  only the seller may change it: only the seller may change the listing
  the listing cannot be looked up at the moment: the listing is unavailable at the moment
  nobody can tell at the moment: the listing is unavailable at the moment
  nobody knows whether it was published: the monolith does not know whether the listing was published
  using both sides of the marketplace: using both the monolith and the listings service
  are served by both sides: are served by monolith and listings service
  the database is missing: the database is unavailable
  the cache is missing: the cache is unavailable
  the background worker is missing: the background worker is unavailable
  the record of the work: the record of the workflow
  the table of usage: the usage table
  the engine of this server: the container engine of this server
  the way to this server: the connection to this server
  the DNS server is as before: the DNS server works again
  the entry of a scheduler is deleted from the database: the leading scheduler loses its entry in the database

# Former cell in the column "mistake" of a step's table -> today's.
mistakes:
  a customer who wants to be an administrator: a customer's account at the administrators' log-in
  one that somebody else has signed: a forged signature
  one that nobody has signed: no signature
  one whose end was changed: an altered expiry time
  answers that are too long: an expected answer length over the limit
  questions of a negative length: an expected question length below zero
  a first word after more than a minute: a speed target of over a minute until the first word
  more than 1000 words a second: a speed target of over 1000 words a second
  an answer after more than ten minutes: a speed target of over ten minutes for a whole answer
  a cluster that is away: a cluster that is not available
  an access file that cannot be read: a kubeconfig that cannot be read
  an empty access file: an empty kubeconfig
  an access file that names no cluster: a kubeconfig that names no cluster
  an access file that names no user: a kubeconfig that names no user
  a state that has expired: an expired ticket
  an unknown state: an unknown ticket
  no state: no ticket
  a state that was used: a ticket that was used before
  the signature of another content: a signature made for other content
  the signature of another page: a signature made for another address
  the signature of another method: a signature made for reading, not for sending
  the signature for another addressee: a signature made for another receiver
  a text that ends in the middle: an order that is cut off in the middle
  an impossible size: a memory size below zero
  services that demand all rights: a privileged container
  a text that is too long: an order that is too long
