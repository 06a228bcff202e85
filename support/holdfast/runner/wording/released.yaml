# The wordings that holdfast accepted before it had synonyms. See released.py. Never add to this file.
# <name> is an entry of the profile, <noun> a kind of store, and <service> a route of the fault proxy.
# A fault that ends in "for" takes a duration. <network> stands for every network fault.

faults:
  a background worker: [hangs]
  a copy of the cache: [is killed without warning]
  a false scheduler with a certificate for another name: [is announced]
  a false scheduler with a certificate of another authority: [is announced]
  a machine with an instance of the website: [is emptied for maintenance]
  a new server: [joins]
  a zone with an instance of the website: [is cut off from the network for]
  an instance of the <name>: [<network>, hangs, is killed without warning, is shut down, is
      stopped for, stops answering for]
  an instance of the model: [is killed without warning]
  an instance of the website: [<network>, hangs, is killed without warning, is shut down, stops
      answering for]
  every <noun> server: [freezes for, is killed without warning, is restarted]
  every cache server: ['is lost, one after the other', stops answering for]
  every copy of the <noun>: [freezes for]
  every copy of the cache: [stops answering for]
  every copy of the database: [freezes for]
  every database: [freezes for, is killed without warning, is restarted]
  every instance of the <name>: [<network>, is stopped for, stops answering for]
  every instance of the website: [<network>, is stopped for, stops answering for]
  every machine: [is without power for]
  every part of the cache: [is killed without warning]
  every part of the system: [is killed without warning]
  every scheduler: [is replaced at once, 'is replaced, one after the other']
  every service: [is restarted]
  giving pieces back: [fails for]
  one <noun> server: [<network>, crashes, freezes for, is killed without warning]
  one cache server: [<network>, crashes, is killed without warning, stops answering for]
  one database: [<network>, crashes, freezes for, is killed without warning]
  one of the servers: [is cut off from the schedulers, is cut off from the schedulers for]
  one process of the busy background worker: [is killed without warning]
  one scheduler: [is replaced]
  the <noun>: [crashes]
  the <service>: [breaks off its answer for, cannot be reached for, closes the connection for,
    fails every other call for, fails for, hangs for]
  the DNS server: [forgets every name, is as before, is stopped]
  the agent of this server: [crashes]
  the application: [<network>, is cut off from the database for, is set to one instance too
      few, is set to one instance too many]
  the busy background worker: [is killed without warning]
  the cluster: [lets the platform in again, locks the platform out]
  the database: [crashes]
  the database or cache that it uses: [crashes, is silent for]
  the disk of an instance of the <name>: [is full for]
  the disk of the leading <noun> server: [is full for]
  the disk of the leading cache server: [is full for]
  the disk of the leading database: [is full for]
  the engine of this server: [crashes, freezes for]
  the entry of a scheduler: [is deleted from the database]
  the first copy of the <noun>: [freezes for]
  the first copy of the database: [freezes for]
  the former leader: [stores something that no customer is told about]
  the gateway: [loses its configured address]
  the leading <noun> server: [<network>, crashes, freezes for, hands over to a copy, is killed
      without warning]
  the leading cache server: [<network>, crashes, is killed without warning, stops answering
      for]
  the leading database: [<network>, crashes, freezes for, hands over to a copy, is killed without
      warning]
  the leading scheduler: [crashes, freezes for, is shut down]
  the machine of one <noun> server: [is emptied for maintenance]
  the machine of one cache server: [is emptied for maintenance]
  the machine of one database: [is emptied for maintenance]
  the machine of the leading <noun> server: [is cut off from the network for, is emptied for
      maintenance, loses its power]
  the machine of the leading cache server: [is cut off from the network for, is emptied for
      maintenance, loses its power]
  the machine of the leading database: [is cut off from the network for, is emptied for maintenance,
    loses its power]
  the model: [is deleted from its cluster]
  the name service: [is silent for]
  the new leading <noun> server: [crashes, is killed without warning]
  the new leading database: [crashes, is killed without warning]
  the next answer of the <service>: [is lost]
  the next call to the <service>: [fails on the way, is cut off, is refused]
  the next five calls to the <service>: [fail]
  the next four calls to the <service>: [fail]
  the next two calls to the <service>: [fail on the way]
  the record of the work: [is locked for]
  the release: [is withdrawn]
  the second copy of the <noun>: [freezes for]
  the second copy of the database: [freezes for]
  the table of usage: [is locked for]
  the watchdog of the leading database: [freezes for]
  the way to this server: [is cut for]
  the whole cache: [is emptied]
  this machine: [gets its power back, loses its power]
  this server: [is replaced]

words:
  Attempt: [change the stock of, read, sell]
  Back: [are served, are served by both sides, can buy]
  Callers: [all parts, unknown programs inside the system, unknown programs outside the system]
  Cause: [a right is missing, the cluster cannot be reached, the cluster refuses the access
      file, the cluster was added before, the model does not get ready, the model is damaged,
    the model keeps crashing, the model only answers with errors, the origin of the model is
      unknown, the work was cancelled]
  Complete: [<name>, website, whole system]
  Credentials: [a certificate for servers only, a certificate of another authority, a forged
      sign-in, a self-signed certificate, a sign-in of another issuer, a sign-in without a signature,
    a wrong password, an altered sign-in, an expired certificate, an expired sign-in, an unknown
      name, no certificate, no encryption, no name, no password, no sign-in, the certificate
      of a customer, the password of a colleague, the right password and one more character,
    the right password without its last character, the sign-in of another customer]
  Decision: [creates, reopens, suspends]
  Deed: [asks for the listings of a seller, changes a listing, changes a listing of somebody
      else, 'changes, removes and publishes a listing', opens a listing, opens a listing of
      a shop, opens a listing with pictures, opens an unknown listing, opens and searches for
      a listing, opens five listings, publishes a listing, publishes a listing without a price,
    'publishes, opens, searches for, changes and removes a listing', removes a listing, searches
      for a listing]
  Deeds: [ask for the listings of a seller, change a listing, change a listing of somebody else,
    'change, remove and publish a listing', open a listing, open a listing of a shop, open a
      listing with pictures, open an unknown listing, open and search for a listing, open five
      listings, publish a listing, publish a listing without a price, 'publish, open, search
      for, change and remove a listing', remove a listing, search for a listing]
  Demand: [does not say what it needs, needs more memory than one instance may have, needs more
      processor time than one instance may have, needs more than the whole system may have]
  Doing: [asking questions, asking questions and logging in, asking questions and opening their
      profiles, busy with questions and profiles, buying, creating projects, looking and buying,
    looking at goods, looking at goods as usual, looking at goods at every instance, looking
      at pages, looking at pages as usual, looking at pages over slow connections, looking up
      their orders, opening their profiles, ordering workloads, patiently using the website,
    'reading and ordering workloads, some over long-lived or slow connections', using both sides
      of the marketplace, 'using the cloud on new, kept and slow connections', using the marketplace,
    using the website, writing]
  Errand: [asks for the workloads under a request number that nobody can use, asks for the workloads
      with an invalid request number, 'has one order accepted, one refused and one repaired',
    hides commands in every text of an order, orders a workload for a label that no server has,
    orders a workload for a label that only one server has, orders a workload for a port that
      is free on only one server, orders a workload for a server that belongs to the test, orders
      a workload for a test server that records its commands, orders a workload for this server,
    'orders a workload with a secret and signs in, while strangers send forged requests', orders
      something else under the same id, orders the same port and the same share of the server
      again, orders under a false name, orders under the name of somebody else, 'orders with
      a secret and signs in, while others are refused in every way', 'sends 20 large orders
      at once to all schedulers, and each server has room for four', sends a different order
      with the same id, 'sends one order ten times at once to all schedulers, and again later',
    'sends one order ten times, one after the other', 'tries to see, start and remove workloads
      that are not there']
  Group: [invited, ordinary, served]
  Keepsake: [data that the <noun> has confirmed, data that the cache has confirmed, data that
      the database has confirmed, parked basket, sign-in, value]
  Load: [an instance of every part, an instance of the website, the leading database]
  Member: [<noun> server, cache server, database]
  Message: [a command that was obeyed before, a command that was signed before the restart,
    a command that was signed more than 10 seconds ago, a command that was signed more than
      10 seconds ahead, the heartbeat of a server that has never registered]
  Messages: [a late message of success, a late message that the work has succeeded, 'all earlier
      progress messages again, and then a message that the work has failed', 'all earlier progress
      messages again, the newest first', 'every earlier message again, and a late one of failure',
    'every earlier message again, the newest first', two unreadable messages]
  Milestone: [its first step, the clean-up, the start of the model]
  Mishap: [deleted, killed, stopped]
  Mistake: [a selling price below its cost price, the article number of another ring]
  MistakenReport: [an end before its start, an unknown kind of figures]
  Moment: [after it is back, after the connection is back, after the database is back, after
      the failure has ended, after the second loss]
  Name: [an unknown name, its public name]
  News: [everything works, everything works again, the background worker is missing, the cache
      is missing, the database is missing]
  OfCustomer: [asks a question, asks for six codes, 'asks twenty questions, and the model fails
      on some', lets an access key expire, 'logs in twice, and asks once to be remembered',
    'logs in, renews the session, and uses a new key while a cluster is added', logs out, logs
      out with nothing but the renewal code, looks at the usage, renews the session ten times
      with one code at the same moment, replaces the password with a mailed code, revokes an
      access key]
  OfOperator: [adds a cloud model, adds a cloud model of unknown origin, adds a cluster, adds
      a cluster for the second time, adds a cluster that cannot be reached, adds a cluster that
      grants too few rights, adds a cluster with a wrong credential, adds two cloud models under
      one name at the same moment, cancels the work, chooses the cluster again, chooses the
      cluster for one user more than it has room for, deletes the account of the customer, deploys
      a damaged model, deploys a model, deploys a model for eight users, deploys a model that
      crashes, deploys a model that never gets ready, deploys a model that nobody else uses,
    deploys a model that only answers with errors, deploys a model that starts slowly, 'deploys
      a slow model for one user, and the same for two', 'deploys a slow model twice, for one
      user and for two users', deploys five models at the same moment, deploys two models under
      one name at the same moment, presses the button, presses the button twice, removes the
      model, removes the model again, 'tries to remove the model''s cluster, project and entry
      in the catalogue']
  OfStranger: ['asks for codes for the customer, an unknown address and a deleted account',
    calls every internal function without the credential of the services, cancels the work,
    'guesses the password from five addresses, and then has the right one', logs in once more
      than agreed from one address, 'logs in once more than agreed, and names another address
      each time', logs in once more than the limit allows from one network address, 'logs in
      once more than the limit allows, with a forged network address each time', renews a session
      once more than agreed from one address, renews a session once more than the limit allows
      from one network address, sends forged messages about the model, sends the next step of
      the customer's form, signs up once more than agreed from one address, signs up once more
      than the limit allows from one network address, 'tries a wrong password from five network
      addresses, and then the right password', 'tries to see, change, join and delete everything
      of the customer']
  OfVisitor: ['asks for the administrator role when signing up, and tries what only administrators
      may do', sends the same sign-up ten times at the same moment, signs up, 'signs up and
      then asks for the administrator role, and tries what only administrators may do', 'signs
      up as an administrator, and tries what only administrators may do', 'signs up with the
      same address, also in capitals', 'signs up, calls himself an administrator, and tries
      what only administrators may do']
  Opened: [an unknown product, the product]
  Order: [a cloud model, a cloud model of unknown origin, a cluster, a cluster for the second
      time, a cluster that cannot be reached, a cluster that grants too few rights, a cluster
      with a wrong credential, a damaged model, a model, a model for eight users, a model that
      crashes, a model that never gets ready, a model that nobody else uses, a model that only
      answers with errors, a model that starts slowly, 'a slow model for one user, and the same
      for two', 'a slow model twice, for one user and for two users', five models at the same
      moment]
  Ordered: [a branch that does not exist, a job that ends well, a job that ends with an error,
    a job that prints 5 MB, a job that takes more memory than was ordered, a program that ends
      at once, a web server, a web server that takes most of a server, a web server with settings
      of every kind, an image that does not exist, another branch of a repository, the main
      branch of a repository, the services of a compose file, two services of which one cannot
      start]
  Part: [<name>]
  People: [customers with similar numbers, direct callers, invited customers, members of staff,
    ordinary customers, people of every kind, visitors]
  Person: [owner, platform administrator, salesperson]
  Pretence: [asks for the repositories, orders at the gateway, orders at the open port of a
      scheduler, orders directly at a scheduler, tries to change the listing of a seller, tries
      to use the shop as its owner]
  Property: [branch, branch and category, category]
  Proviso: [after the agreed time, for one user fewer, from an administrator, from one of these
      services, from other customers, from the owner, in another session, once the model is
      removed, with a genuine session, with another key, without the mistake]
  Readable: [logs, settings]
  Reason: [a server speaks only for itself, another order has this id, it belongs to somebody
      else, it cannot be cancelled any more, it contains a mistake, it is still in use, it needs
      too much, it was removed before, no key opens that model, no server offers what it needs,
    no workloads are taken there, nobody can tell at the moment, nobody is logged in, nobody
      is signed in, nobody knows whether it was published, only administrators may do it, only
      staff may do this, only the gateway may call, only the platform's own services may do
      it, only the seller may change it, stock and price are missing, the address or the password
      is wrong, the certificate is not valid, the cluster has too little room, the cluster service
      is away, the command is not fresh, 'the command was used before, or was not signed just
      now', the key is not valid, the listing cannot be looked up at the moment, the model service
      is away, the monolith does not know whether the listing was published, the name is taken,
    the name or password is missing, the name or password is wrong, the price service breaks
      off its answer, the price service cannot be reached, the price service closes the connection,
    the price service fails, the price service hangs, the question cannot be answered, the shop
      has no such ring, the shop is suspended, the short name is taken, the sign-in cannot be
      finished, the signature is not valid, the simulator is away, the stock service breaks
      off its answer, the stock service cannot be reached, the stock service closes the connection,
    the stock service fails, the stock service hangs, the usage service is away, there is no
      such listing, there is no such model, there is no such product, there is no such server,
    there is no such workload, there were too many attempts, this port takes no orders]
  Release: [a new version, a new version of the <name>, a version with a program that cannot
      be downloaded, a version with a wrong database address]
  Role: [leading <noun> server, leading cache server, leading database]
  Several: [slow repositories, web servers, 'web servers, jobs of a minute and repositories
      that take half a minute', workloads of all kinds]
  Shown: [price, stock]
  Site: [shop, website]
  Source: [the announced schedulers, the configured address]
  Staff: [with, without]
  Stage: [switched off, switched on at 0 %, switched on at 100 %]
  Status: [completed, failed, running, stopped]
  Stock: [pieces, rings]
  Store: [<noun>, cache, database]
  Subject: [the health check of the store, the health of the listings service, the health of
      the platform, the leader of the <name>, the readiness of the marketplace]
  Subjects: [the access rules of the database, the answers of all parts, the backups, the certificates
      of gateways and schedulers, the databases, the disks, the internal addresses, the needs
      of the busiest day, the parts of the system, the processor and memory figures, the resource
      limits, the restarts of all parts, the rules of the automatic scaling, the servers, the
      servers of the <noun>, the servers of the cache, the servers of the database, the settings
      and passwords, the settings and passwords in use, the settings of the roll-out, the sidecars,
    the status pages]
  Targets: [the database and the cache, 'the database, the cache and the application', the databases
      and caches that they do not need, what they need]
  Thing: [account, listing, person, ring, sale, shop]
  Times: [once, three times, twice]
  Timing: [at the same moment, one after the other]
  Trial: [a caller sends one command to an agent, a caller sends one heartbeat to a scheduler,
    a caller sends one registration to a scheduler, a caller tries every address of the gateway
      once, a customer replaces the password once, a customer sends one order, a customer tries
      one sale, a person tries to finish the sign-in once, a seller publishes one listing, a
      server registers once, 'a stranger opens three protected pages with a false session, once',
    a stranger sends a false renewal code once, a stranger tries to log in once, a visitor signs
      up once, somebody comes back from GitHub once, somebody logs in once, somebody sends one
      command to an agent, somebody sends one heartbeat to a scheduler, somebody sends one registration
      to a scheduler, somebody shows a renewal code once, somebody shows a session at three
      protected pages once, somebody tries every address of the gateway once, the customer asks
      one question, the operator sends the form for a cluster once, the operator sends the form
      for a model once, the salesperson tries one sale]
  Truth: [the cluster is shown as available, the cluster is shown as not available, the model
      is shown as failed]
  Unable: [its agent, the agent of this server, the new scheduler]
  Unusable: [a number that forges a log line, a number that is far too long, no number]
  Used: [the current passwords, the current settings, the installed version, the new version,
    the old version]
  Who: [a customer with a similar number, a direct caller, a member of staff, a visitor, an
      invited customer, an ordinary customer]
  Wish: [a model that is too large, a speed that no model reaches, as many users as the small
      cluster can serve, one user more than the small cluster can serve, removes, starts, stops]

patterns:
- '"{company:Company}" adds the ring to its own branch and category'
- '"{company:Company}" goes through a day of sales, a rush, refused sales and corrections of the stock'
- '"{company:Company}" has {number:Count} kinds of rings in stock'
- '"{company:Company}" has {number:Count} rings at {price:Money} in stock'
- '"{company:Company}" has {number:Count} tills'
- '"{intruder:Company}" adds a ring to the {what:Property} of "{victim:Company}" and names "{owner:Company}" as its owner'
- '"{intruder:Company}" tries to {attempt:Attempt} a ring of "{victim:Company}"'
- GitHub was asked once for each step
- a background worker is busy with a long valuation of the stock
- a caller sends {message:Message}
- a caller {staff:Staff} the right token simulates a failure of the stock service
- a copy that stays away cannot fill the disk of the leader
- a correct request of the same kind is accepted
- a customer buys one piece more than is in stock
- a customer buys {pieces:Pieces}
- a customer checks {number:Count} products and an unknown one at once
- a customer checks {number:Count} products at once
- a customer has an account
- a customer opens the page of the product with {number:Unusable}
- a customer opens the page of {known:Opened}
- a customer orders {kind:Ordered}
- a customer sends one order for {pieces:Pieces} twice, {at_once:Timing}
- a customer {errand:Errand}
- a new gold price comes exactly once every {period:Duration}
- a new shop is created and stocked and makes its first sale
- a parked basket is kept on every cache server
- a person signs in with GitHub
- a product is in stock
- a program keeps its connection to one {store:Member}
- a program keeps its connection to the leading {store:Member}
- a program on this machine keeps writing to the leading database
- a program that {demand:Demand} is started
- a question to the model is refused everywhere within {limit:Duration} because {reason:Reason}
- a reader takes the messages from the {store:Store}
- a rush of customers comes for {span:Duration}
- a seller publishes listings in several categories and at several prices
- a stranger {does:OfStranger}
- a stranger {pretends:Pretence} with {what:Credentials}
- a value is kept on every cache server
- a visitor {does:OfVisitor}
- a workload runs on it within {limit:Duration} after its start
- access and session end at the agreed times, give or take {slack:Duration}
- again and again {who:Somebody} {action:SiteAction}
- all checks pass within {limit:Duration}
- all of them are there and up to date
- all of this is counted exactly once
- all of this succeeds within {limit:Duration}
- all of this took at most {limit:Duration}
- all others copy it
- an invited customer opens listings until the circuit breaker is closed
- another customer has another model on another cluster
- another customer orders {kind:Ordered}
- another scheduler leads within {limit:Duration}
- another server or a disk has a copy of its data
- another {store:Member} leads
- another {store:Member} leads within {limit:Duration}
- application, database, gateway and cluster agree within {limit:Duration} which models run
- at least {share:Percent} of every resource is left
- at most {missing:Count} new gold prices are missing
- at most {share:Percent} of customers were turned away
- both are set aside within {limit:Duration}
- both messages are set aside within {limit:Duration}
- both shops search, look, park baskets and sell at the same time
- both sides find them by word, category and price within {limit:Duration}
- both sides find these listings by word, category and price within {limit:Duration}
- browsers check the certificate of the website at every entrance
- browsers trust the website for at least {days:Count} days
- calls to the {service:Part} can be disturbed
- customers are {doing:Doing}
- customers are {doing:Doing} for {span:Duration}
- customers can read what their jobs have printed within {limit:Duration}
- customers keep ordering work that is done in the background
- customers look at goods, mistype, and buy what is there and what is not
- customers make {number:Count} requests to all pages of the gateway
- customers open known and unknown products, and send good, faulty and too large orders
- customers order {number:Count} {kinds:Several} {at_once:Timing}
- customers order {rate:Count} workloads of all kinds a minute for {span:Duration}
- customers visit the website through every entrance
- customers waited between {least:Duration} and {most:Duration} longer meanwhile
- customers who cannot buy are told so within {limit:Duration}
- customers {are_back:Back} again within {limit:Duration}
- customers {are_back:Back} again within {limit:Duration} {moment:Moment}
- data has been saved in the database for one round of its backup
- data is being saved in the {store:Store} all the time
- during the next {span:Duration} no part restarts
- each address leads to exactly the instances that work
- each model runs exactly once, with the settings that were entered
- each of these requests is refused because {reason:Reason}
- each of these sign-ins is valid at every instance
- each refusal is counted and logged with its reason within {limit:Duration}
- each refusal names the field with the mistake
- each server has got exactly as many as it has room for
- each server has got exactly as many workloads as it has room for
- each shop looks through all its lists and searches
- each shop sees only what is its own
- ended sessions, revoked keys and unknown keys have opened nothing
- ended sessions, revoked keys and unknown keys were never accepted
- enough instances serve them within {limit:Duration}
- every accepted valuation is finished exactly once within {limit:Duration}
- every answer comes within {limit:Duration}
- every answer has a new number
- every answer has the number of its request
- every attempt gets the same answer
- every attempt is blocked
- every command that this server gets has a valid signature
- every confirmed sale is stored exactly once
- every copy has the new data within {limit:Duration}
- every customer who was not served was told within {limit:Duration} that the database is away
- every database and cache server keeps its data on a disk of its own
- every gateway uses {source:Source} within {limit:Duration}
- every good question is answered by the right model
- every instance of the application is asked all the time whether it works
- every instance of the application is busy with requests that take long
- every instance reports within {limit:Duration} that the database is missing
- every instance uses {what:Used}
- every job that was accepted is done within {limit:Duration}
- every kind of ring was valued exactly once
- every line in the logs says when, where and what
- every long request was finished
- every order had an answer within {limit:Duration}
- every order that was accepted so far runs within {limit:Duration} after the failure has ended
- every part is ready again within {limit:Duration} after the failure has ended
- every part of the shop is busy
- every part of the shop uses the new leader within {limit:Duration}
- every part that stores no data runs on another machine
- every part was running within {limit:Duration} after the installation
- every request can be followed through the logs
- every request is in the log of the {part:Part}
- every request reaches the application
- every running instance has served at least one of them
- every sale has exactly one receipt within {limit:Duration}
- every setting is as it was before the first failure
- every status has followed the server within {limit:Duration}, and none went before it
- every status page says within {limit:Duration} that {news:News}
- every step is reported within {limit:Duration} after the failure has ended
- every till tries to sell one ring at the same moment
- every workload runs exactly once within {limit:Duration}
- every workload runs exactly once within {limit:Duration} after the failure has ended
- everybody else is told that too few are left
- everybody gets the right listing
- everybody gets the same answer
- everybody is served by the {side:Part}
- everything that belongs to a shop is protected from the others
- everything that was confirmed to them is there exactly once
- exactly one of them succeeds
- exactly one of these requests succeeds
- exactly one scheduler leads at each of {looks:Count} looks
- exactly one scheduler leads in each of {looks:Count} checks
- exactly the clusters with enough room are suggested within {limit:Duration}, the cheapest first
- exactly {number:Count} sales are confirmed
- for {span:Duration} it is not tried again
- for {span:Duration} no listing is copied to the listings service
- for {span:Duration} nothing is copied
- for {span:Duration} the failed workload is not tried again
- for {span:Duration} the other workloads are left alone
- it gets exactly the agreed share
- it has exactly the settings that were ordered
- it has taken {trials:Count} successful trials
- it has written something into its volume
- it is accepted {proviso:Proviso}
- it is known how busy every instance was in the last {age:Duration}
- it is not repaired a second time after the failure has ended
- it is placed on the only server that fits
- it is really there, once and as it was entered
- it is refused because only {pieces:Pieces} are left
- it is refused because {reason:Reason}
- it is refused everywhere within {limit:Duration} because {reason:Reason}
- it is refused, and the customer is told how many pieces are left
- it is registered with its size and labels within {limit:Duration} after its start
- it is shown as {status:Status} within {limit:Duration}
- it is tried again within {limit:Duration}
- it is {what:Mishap} on its server
- it may stop only one of each
- it names the {one:Part} and the {other:Part}, and nothing else
- it receives no more requests after {limit:Duration}
- it says that every service works
- it says that only the {service:Part} does not work
- it shows within {limit:Duration} that every part works
- it was not offered before its last step
- it was started exactly once
- it was tried {attempts:Count} times, with growing pauses
- its address always leads to a server that takes changes
- its log names each mistyped share
- its loss would cost no confirmed data
- its owner sees exactly one branch and one till
- its port has answered again within {limit:Duration}
- its steps were reported in order, and nothing went back
- its volume still holds what it has written
- its workloads run on other servers within {limit:Duration}
- maintenance tries to stop two instances of each part at once
- meanwhile {number:Count} {people:People} {deeds:Deeds} {at_once:Timing}
- memory, files, threads, disks and records are back at their earlier level within {limit:Duration}
- memory, files, threads, disks and records are back at their level within {limit:Duration}
- messages are being sent to the {store:Store} all the time
- monolith and listings service hold the same listings within {limit:Duration}
- monolith and listings service hold the same listings within {limit:Duration} after the failure has ended
- more than {least:Count} workloads a minute were started
- more than {share:Percent} of each kind run within {limit:Duration}
- no answer holds a secret of the platform or of GitHub
- no cache server has thrown anything away for want of memory
- no count ever goes down
- no customer goes back and forth between the two sides
- no customer is named in the logs
- no customer of the other instances was turned away
- no customer waited longer than {limit:Duration} for an answer
- no customer was signed out
- no customer was told that an existing listing does not exist
- no customer was turned away
- no instance of the application was taken out of service
- no instance of the website was restarted meanwhile
- no instance of the {part:Part} has restarted
- no model can be deployed to it
- no model can be deployed to the cluster
- no order is lost, doubled, or carried out although it was refused
- no part has crashed since the installation
- no part needs more and more memory or connections
- no password and no other secret can be read in the {place:Readable}
- no request reaches the shop
- no secret can be read in messages, stored data or later answers
- no server has more than {most:Count} workloads more than another
- no server was overbooked at any moment
- no service is starting or stopping
- nobody was told that the listing does not exist
- none of these commands was run on the platform's own servers
- nothing of it is left after {limit:Duration}
- nothing of it is left within {limit:Duration}
- nothing of it remains
- nothing of the cancelled work is left after {limit:Duration}
- nothing of the failed model is left after {limit:Duration}
- nothing of the model is left after {limit:Duration}
- nothing of the new cluster is left after {limit:Duration}
- nothing of the removed workload is left within {limit:Duration}
- nothing stored has changed
- nothing that only the former leader had stored is left
- one customer sends faulty orders for {span:Duration} while another one sends good ones
- one machine that may be switched off carries {load:Load}
- one workload is stopped, one killed and one deleted on its server
- only the customer gets a mail
- only the first {number:Count} requests reach the {service:Part}
- only {who:Unable} is not ready, and it names what is missing
- orders during the failure were refused with the reason
- orders were refused with the reason meanwhile
- people of every kind open listings
- people sign in, mistype their passwords, sell, and order background work
- readers of the {store:Store} get messages again within {limit:Duration}
- receipts and total stay the same afterwards
- service discovery names exactly the schedulers that work within {limit:Duration}
- several customers have signed in
- somebody else runs a program with a similar name there
- somebody sends {message:Message}
- somebody {pretends:Pretence} with {what:Credentials}
- somebody {staff:Staff} the right token simulates a failure of the stock service
- stock and money of every shop match its sales
- support finds that number in the logs of the gateway and of both services
- the announced share of customers is served by the listings service each time
- the announced share of them is moved each time
- the answers come from the installed version
- the application gets {deliver:Messages}
- the application runs with as few instances as agreed
- the backup as it is now is restored beside the live database
- the basket is found on the leading cache server
- the cache refuses new data within {limit:Duration}
- the circuit breaker has closed after {trials:Count} successful trial calls
- the cloud model is listed exactly once, with the settings that were entered
- the cluster is listed exactly once, with its real size
- the cluster was not listed before the last step
- the copies accept no changes of their own
- the copy answers within the agreed time
- the copy answers within {limit:Duration}
- the copy has everything that was confirmed until {limit:Duration} before
- the copy lacks no more than the agreed loss
- the correct request beside it is accepted
- the customer can log in within {limit:Duration}
- the customer gets the same receipt twice
- the customer keeps asking the model questions
- the customer {does:OfCustomer}
- the customer {goal:Wish} it
- the customer {goal:Wish} the failed workload
- the customer {goal:Wish} the web server
- the database has the {thing:Thing} exactly as confirmed
- the extra instances are stopped within {limit:Duration} after the rush
- the failed workload is tried again within {limit:Duration}
- the failed workload was tried {attempts:Count} times, with growing pauses
- the false scheduler has received nothing
- the figures have no series for single workloads
- the figures of all parts have been read
- the figures show exactly these requests, workloads and repairs
- the first order is shown as {status:Status} within {limit:Duration}
- the form is still at the same step, or shows why it has failed
- the form is where it was, or has failed with the reason
- the front calls the application at its internal address
- the fullest server has at most {most:Count} workloads more than the emptiest
- the gold price is at most {limit:Duration} old from then on
- the gold price is refreshed within {limit:Duration}
- the good orders are all accepted, as quickly as before
- the health check names the {one:Part} and the {other:Part}, and nothing else
- the health check says that every service works
- the health check says that only the {service:Part} does not work
- the health check shows within {limit:Duration} that every part works
- the jobs are shown as {status:Status} within {limit:Duration}
- the last attempt is refused, with a time to come back
- the last orders took at most {share:Percent} longer than the first
- the last request is refused because {reason:Reason}
- the listings service has at most {limit:Count} connections to its database
- the listings service knows the customer by the customer's own sign-in
- the listings service was asked once for each request, and has answered itself
- the listings service was asked once for each request, and the monolith passed on its answer
- the log of the monolith names each mistyped share
- the log tells who answered each request, and why
- the logs show the repaired order step by step within {limit:Duration}, and no error
- the logs tell its course in the order of time within {limit:Duration}, and no error
- the loss of one of them would cost no confirmed data
- the machine is empty within {limit:Duration}
- the manager orders a stock report
- the manager orders a stock report after the failure has ended
- the manager orders a stock report with {mistake:MistakenReport}
- the message is clear and has no technical details
- the metrics of all parts have been read
- the metrics show exactly these requests, workloads and repairs
- the model answers again within {limit:Duration}
- the model for more users has more instances, and answers at least {share:Percent} more questions
- the model runs exactly once, with the settings that were entered
- the model was not offered to customers before the last step
- the monolith is set to leave a failing listings service alone for {pause:Duration}
- the monolith reports that its circuit breaker is open
- the monolith serves everybody each time
- the new cluster or model exists exactly once, with the settings that were entered
- the new server is registered with its size and labels within {limit:Duration} after its start
- the new server runs a workload within {limit:Duration} after its start
- the number of customers grows to {number:Count}
- the number of instances is as agreed again within {limit:Duration}
- the number of metrics does not grow with the number of workloads
- the old key is refused everywhere within {limit:Duration} because {reason:Reason}
- the old number is in no log
- the old session is refused everywhere within {limit:Duration} because {reason:Reason}
- the one for more users has more instances, and answers at least {share:Percent} more questions
- the operator asks which clusters are fit for {wish:Wish}
- the operator can go on within {limit:Duration} after the failure has ended
- the operator has added {order:Order}
- the operator has deployed {order:Order}
- the operator has filled in the form for {order:Order}
- the operator is told within {limit:Duration} that {cause:Cause}
- the operator {does:OfOperator}
- the other workers went on without losing a valuation
- 'the owner adds a ring to the stock:'
- the owner adds a ring with {mistake:Mistake} to the stock
- the owner of "{company:Company}" is signed in on the website
- the owner of "{company:Company}" keeps ordering valuations of the stock
- the owner orders a valuation of the stock
- the people of "{company:Company}" can go on working
- the people of "{company:Company}" try to go on
- the people of both shops are at work
- the person sees exactly the repositories that GitHub has
- the platform administrator creates another shop under the same short name
- the platform administrator {decides:Decision} the shop "{company:Company}"
- the platform has repaired it exactly once
- the platform has repaired the web server exactly once
- the port of the web server has answered again within {limit:Duration}
- the refusal says for each server what is missing
- the release is complete within {limit:Duration}
- the release is reported as stuck within {limit:Duration}
- the remaining copy has every sale before it is confirmed
- the repair statistics have risen by exactly these repairs
- the report is finished with the right figures within {limit:Duration}
- the report is marked as failed within {limit:Duration} because of the {service:Part}
- the report worker is busy with a stock report
- the right stock and price are shown
- the right {part:Shown} is shown, and the other figure is marked as missing
- the right {part:Shown} is shown, and the rest is said to be missing
- the roll-out is {stage:Stage}
- the sale costs {number:Count} times the price of the product
- the sale costs {total:Money}
- the sale gets a number that no other sale has
- 'the sale is completed within {limit:Duration} with these sums:'
- the sale is on both copies within {limit:Duration}
- the salesperson finds it within {limit:Duration}
- the salesperson has signed in on the website and parked a basket
- the salesperson makes {number:Count} sales
- the salesperson opens many pages and makes some sales
- the salesperson parks a basket
- the salesperson sells {goods:Goods} with {reduction:Reduction} discount at {tax:Percent} tax
- the salesperson sells {number:Count} ring at {tax:Percent} tax
- the same person tries again
- the same request is accepted {proviso:Proviso}
- the scheduler logs the order under the customer's real name
- the search index has answered
- the shop "{company:Company}" is open
- the shop is open within {limit:Duration}
- the shop is ready to sell
- the shop was never away for longer than {gap:Duration}
- the shops "{one:Company}" and "{other:Company}" both have goods, sales and branches
- the status showed every change on the server within {limit:Duration}, and never too early
- the steps of the work were reported in order, and the progress never went back
- the stock changes to {pieces:Pieces} and the price to {price:Money}
- the stock has gone down by {pieces:Pieces}
- the stock is as before
- the stock is as before within {limit:Duration} after the failure has ended
- the total of the day is right within {limit:Duration}
- the totals are the sums of the single records
- the trace shows within {limit:Duration} how long each service took
- the usage shows every question exactly once within {limit:Duration}
- the valuation is finished with the right sum within {limit:Duration}
- the volume of the web server still holds the file
- the web server has written a file into its volume
- the web server is not repaired a second time after the failure has ended
- the web server is shown as {status:Status} within {limit:Duration}
- the web server is {what:Mishap} on its server
- the web server runs exactly once within {limit:Duration}
- the web servers are shown as {status:Status} within {limit:Duration}
- the website runs with as few instances as agreed
- the whole scenario took at most {limit:Duration}
- the work goes on within {limit:Duration}, and no finished step is repeated
- the work has come as far as {reached:Milestone}
- the work is completed within {limit:Duration}
- the work was started exactly once
- the workers are killed in the middle of a job
- the workers are replaced by a new version in the middle of a job
- the workload has exactly the settings that were ordered
- the workload is placed on the only server that fits
- the workload is shown as {status:Status} within {limit:Duration}
- the workload was started exactly once
- the workloads of this server run on other servers within {limit:Duration}
- the {kept:Keepsake} is still there
- the {part:Complete} is complete again within {limit:Duration}
- the {part:Part} is taken out of service within {limit:Duration}
- the {person:Person} is recognised within {limit:Duration}
- the {person:Person} signs in
- the {person:Person} signs in at each instance, one after the other
- the {service:Part} answers {late:Duration} late for up to {span:Duration}
- the {service:Part} answers {late:Duration} late for {span:Duration}
- the {service:Part} is given at most {limit:Duration} to answer
- the {service:Part} is tried again every {pause:Duration} until it works
- the {service:Part} was called {times:Times} for each request
- the {service:Part} was not called for any request
- the {site:Site} was never away for longer than {gap:Duration}
- the {store:Member} that is cut off stops accepting messages within {limit:Duration}
- the {store:Member} that is cut off stops confirming data within {limit:Duration}
- the {store:Store} "{name}" that it uses crashes
- the {store:Store} "{name}" that it uses is failed over by its provider
- the {store:Store} "{name}" that it uses is silent for {span:Duration}
- the {store:Store} accepts messages again within {limit:Duration}
- the {store:Store} accepts new data again in the promised time
- the {store:Store} accepts new data again within {limit:Duration}
- the {store:Store} delivers every accepted message at least once
- the {store:Store} delivers the messages in the order in which it accepted them
- the {store:Store} has no wrong data, and what it has lost is counted
- the {store:Store} is failed over by its provider
- there are a small, cheap cluster and a large, dear one
- there are a small, cheap cluster and a large, expensive cluster
- there is exactly one leader
- there was never more than one {role:Role}
- they are exactly as agreed
- they are told that there is no such shop
- this server also has a healthy, a stopped and a finished workload
- this server has three more that run, and eleven on their way from a slow repository
- this server is shown as inactive within {limit:Duration}
- this server runs a program with a similar name that the platform did not start
- this server runs three more workloads, and is fetching eleven from a slow repository
- whoever was not served was told within {limit:Duration} that the database is away
- workloads are running on every server
- '{callers:Callers} try to reach {targets:Targets}'
- '{complaints:Truth} within {limit:Duration}'
- '{copies:Count} copies follow it'
- '{kind:Ordered} is running'
- '{number:Count} customers buy one piece more than is in stock, {at_once:Timing}'
- '{number:Count} customers buy {pieces:Pieces} each {at_once:Timing}'
- '{number:Count} customers open the page of the product at each instance of the {part:Part}'
- '{number:Count} customers open the page of {known:Opened} {at_once:Timing}'
- '{number:Count} customers visit the shop under {name:Name}'
- '{number:Count} workloads are ordered, print something and are removed'
- '{number:Count} {goods:Stock} are left'
- '{number:Count} {goods:Stock} are left again within {limit:Duration} after the failure has ended'
- '{number:Count} {people:People} come after each of these changes of the roll-out:'
- '{number:Count} {people:People} use the marketplace after each of these roll-out changes:'
- '{number:Count} {people:People} {deeds:Deeds} {at_once:Timing}'
- '{pieces:Pieces} of a product are in stock at {price:Money}'
- '{release:Release} is released'
- '{share:Percent} of the requests to each page were answered within {limit:Duration}'
- '{share:Percent} of the {whose:Group} customers waited at most {limit:Duration}'
- '{somebody_tries:Trial} for each of these mistakes:'
- '{subject:Subjects} are looked up'
- '{subject:Subject} is looked up'
- '{victim:Victim} loses {share:Percent} of its packets for {span:Duration}'
- '{victim:Victim} sends its packets {late:Duration} late for {span:Duration}'
- '{victim:Victim} {loss:Loss}'
- '{victim:Victim} {trouble:Trouble} for up to {span:Duration}'
- '{victim:Victim} {trouble:Trouble} for {span:Duration}'
- '{who:Somebody} {action:SiteAction}'
- '{who:Somebody} {action:SiteAction} within {limit:Duration}'
- '{who:Who} {deed:Deed}'
