"""Connects holdfast to svetu, a marketplace that is moving its listings from a monolith to a listings service.

These are its two backends. Each has its own database, and the sync service (`copier` in a profile)
replicates listings between them. The rollout settings decide which backend serves a customer. Invited (canary)
customers and staff move to the listings service first.
"""
