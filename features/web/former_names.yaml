# Today's wording -> the released one, by which history, --name and `limits` still know it.
# See support/holdfast/base/former_names.py.

background_work.feature:
  feature:
    Background jobs of a website: Work that a website does in the background
  rules:
    Every accepted job is done in time, exactly once: Work that was accepted is done in time, exactly once
  steps:
    customers keep starting background jobs: customers keep ordering work that is done in the background
    everything that was confirmed to customers is stored exactly once: everything that was confirmed to them is there exactly once
  scenarios:
    No job is lost or done twice when a new version is deployed:
      name: No job is lost or done twice when a new version is released
bad_network.feature:
  rules:
    While DNS does not respond, customers get an answer instead of waiting: While the name service is silent, customers get an answer instead of waiting
    A bad network connection to one pod leaves no customer waiting: A bad line to one instance leaves nobody waiting
  steps:
    DNS does not respond for 30 seconds: the name service is silent for 30 seconds
    a pod of the website loses 5 % of its packets for 30 seconds: an instance of the website loses 5 % of its packets for 30 seconds
    a pod of the website sends its packets 100 milliseconds late for 30 seconds: an instance of the website sends its packets 100 milliseconds late for 30 seconds
  scenarios:
    Customers are not left waiting while DNS does not respond:
      name: Customers are not left waiting while the name service is silent
    Customers are not left waiting while a pod of the website loses 5 % of its packets -- @1.1:
      name: Customers are not left waiting while an instance of the website loses 5 % of its packets -- @1.1 Bad lines
    Customers are not left waiting while a pod of the website sends its packets 100 milliseconds late -- @1.2:
      name: Customers are not left waiting while an instance of the website sends its packets 100 milliseconds late -- @1.2 Bad lines
confirmed_things.feature:
  feature:
    Confirmed data of a website: What a website has confirmed
  rules:
    Everything that was confirmed to a customer is stored exactly once: Everything that was confirmed to a customer is there afterwards, exactly once
  steps:
    customers are saving data: customers are writing
    a pod of the website is shut down: an instance of the website is shut down
    everything that was confirmed to customers is stored exactly once: everything that was confirmed to them is there exactly once
    a pod of the website is killed without warning: an instance of the website is killed without warning
  scenarios:
    No confirmed data is missing after a pod of the website is shut down -- @1.1:
      name: Nothing that was confirmed is missing after an instance of the website is shut down -- @1.1 Ways to lose an instance
    No confirmed data is missing after a pod of the website is killed without warning -- @1.2:
      name: Nothing that was confirmed is missing after an instance of the website is killed without warning -- @1.2 Ways to lose an instance
growing_demand.feature:
  rules:
    The website grows with the demand, and shrinks again afterwards: The website grows with the demand, and gives back what it does not need
  steps:
    the website runs with its minimum number of pods: the website runs with as few instances as agreed
    enough pods serve the customers within 2 minutes: enough instances serve them within 2 minutes
    the extra pods are stopped within 5 minutes after the rush: the extra instances are stopped within 5 minutes after the rush
  scenarios:
    In a rush the website starts more pods, and stops them afterwards:
      name: In a rush the website gets more instances, and gives them back afterwards
lost_instances.feature:
  feature:
    A website that loses a pod: A website without one of its instances
  rules:
    A pod that is shut down finishes its open requests first: An instance that is shut down first serves those whose requests are on their way
    The other pods serve the customers when one fails: The other instances serve the customers when one is lost
  steps:
    a pod of the website is shut down: an instance of the website is shut down
    no requests fail: no customer was turned away
    a pod of the website is killed without warning: an instance of the website is killed without warning
    at most 1 % of requests fail: at most 1 % of customers were turned away
    the website is never down for longer than 1 second: the website was never away for longer than 1 second
    a pod of the website hangs: an instance of the website hangs
    the hanging pod receives no more requests after 10 seconds: it receives no more requests after 10 seconds
    the website is healthy again within 60 seconds: the website is complete again within 60 seconds
    maintenance tries to stop two pods of the same service at once: maintenance tries to stop two instances of each part at once
    the second pod keeps running until the first one is replaced: it may stop only one of each
  scenarios:
    No requests fail when a pod of the website is shut down:
      name: Nobody is turned away when an instance of the website is shut down
    Almost no requests fail when a pod of the website is killed:
      name: Hardly anybody notices when an instance of the website is killed
    A pod of the website that hangs is taken out of service and comes back:
      name: An instance of the website that hangs is taken out of service and comes back
    Maintenance may stop only one pod of the website at a time:
      name: Maintenance may stop only one instance of the website at a time
new_versions.feature:
  steps:
    a new version is deployed: a new version is released
    the deployment is complete within 5 minutes: the release is complete within 5 minutes
    no requests fail: no customer was turned away
    a version with a program that cannot be downloaded is deployed: a version with a program that cannot be downloaded is released
  scenarios:
    No requests fail when a new version of the website is deployed:
      name: Nobody is turned away when a new version of the website is released
    No requests fail while a version of the website cannot be downloaded:
      name: Nobody is turned away while a version of the website cannot be downloaded
public_address.feature:
  feature:
    A website at its public address: A website under its public address
  rules:
    At the public address every customer gets an answer: Under the public address everybody gets an answer
    Browsers trust the website for at least two more weeks: Browsers trust the website, and will for two more weeks
  steps:
    customers visit the website through every ingress address: customers visit the website through every entrance
    browsers check the certificate of the website at every ingress address: browsers check the certificate of the website at every entrance
  scenarios:
    Customers get the page through every ingress address:
      name: Customers get the page through every entrance
    The certificate of the website is trusted at every ingress address:
      name: The certificate of the website is trusted at every entrance
staying_signed_in.feature:
  steps:
    a pod of the website is killed without warning: an instance of the website is killed without warning
    a new version is deployed: a new version is released
  scenarios:
    Customers stay signed in when a pod of the website is killed:
      name: Customers stay signed in when an instance of the website is killed
    Customers stay signed in when a new version of the website is deployed:
      name: Customers stay signed in when a new version of the website is released
what_it_depends_on.feature:
  rules:
    While its database or cache does not respond, customers get an answer instead of waiting: While its database or cache is silent, customers get an answer instead of waiting
  steps:
    no pod of the website was restarted during the outage: no instance of the website was restarted meanwhile
    the database or cache that it uses does not respond for 30 seconds: the database or cache that it uses is silent for 30 seconds
  scenarios:
    Customers are not left waiting while the database or cache of the website does not respond:
      name: Customers are not left waiting while the database or cache of the website is silent
without_a_machine.feature:
  feature:
    A website that loses a node: A website without one of its machines
  rules:
    When a node is lost, customers are soon served by the other nodes: When a machine is lost, customers are soon served by the others
    When a zone is lost, customers are soon served from the other zones: When a zone is lost, customers are soon served from the others
  steps:
    a pod of the website runs on a node that may be switched off: one machine that may be switched off carries an instance of the website
    this node loses its power: this machine loses its power
    a node with a pod of the website is drained: a machine with an instance of the website is emptied for maintenance
    the node is empty within 5 minutes: the machine is empty within 5 minutes
    no requests fail: no customer was turned away
    a zone with a pod of the website is cut off from the network for up to 3 minutes: a zone with an instance of the website is cut off from the network for up to 3 minutes
  scenarios:
    Customers are served again soon after a node has lost its power:
      name: Customers are served again soon after a machine has lost its power
    No requests fail when a node is drained for maintenance:
      name: Nobody is turned away when a machine is emptied for maintenance
