"""An example marketplace that is moving its listings from a monolith to a microservice.

It has three programs: `monolith`, `listings` and `sync`. The first two are its backends, also called "sides".
"""
