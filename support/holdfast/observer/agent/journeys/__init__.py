"""The part of journeys that runs in the observer's pod. `holdfast.journeys` has a map of all parts.

Start with `performer.py`, which performs a script. It sends each request with `browser.py`, checks the response with
`expectations.py`, and renews the session with `sign_in.py`. The other modules build requests and parse responses.

Import nothing here: the profile's model uses `exact.py` and `graphql.py`, and must not wait for httpx to load.
"""
