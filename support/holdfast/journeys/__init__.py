"""Journeys: the actions of a website's customers, performed once in a scenario or repeated as its traffic.

The profile describes each action, such as "places an order", as a request and the response that it expects.
A step such as "again and again a customer places an order" passes through these modules, so start with the first:

    step_text.py    finds the customer and the actions in the text of the step
    script.py       turns the actions into a script of requests
    customer.py     holds the customer's session, and sends scripts to the observer
    once.py         performs a script once, and explains a wrong response
    repeated.py     repeats a script as traffic, and keeps the ledger of its writes
    records.py      finds the records that those writes created
    removal.py      removes them during clean-up

Terms used throughout: {id} is a unique name that holdfast generates for each record, and sends with the request.
A record's key is the identifier that the website assigns, such as an order number. A kept value is one that an action
extracts from a response with `keep`. The read-back action (`confirmed_by`) checks that a record exists, and the undo
action (`undone_by`) deletes it. A write's outcome is `ok` (confirmed), `fail` (certainly not stored) or `info` (it may
or may not be stored).

`drafting/` writes actions from an OpenAPI document or a recording, for `holdfast init`. `validation.py` and
`write_estimates.py` check steps and estimate their writes without a cluster.

Three parts lie outside this package, because imports go one way:

    profiles/actions.py, sentences.py    the model of an action, which is validated with the rest of the profile
    observer/agent/journeys/             sends the requests from the observer's pod, which has no other library code
    checks/web/                          what the steps call: `customers.py` starts a journey, and `read_back.py`
                                         and `sessions.py` check that writes and sessions have survived a fault
"""
