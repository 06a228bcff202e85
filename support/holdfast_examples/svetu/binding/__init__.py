"""Connects holdfast to svetu, a marketplace that is moving its listings from a monolith to a listings service.

These are its two backends, which the features call "sides". Each has its own database, and a program called the copier
replicates listings between them. The rollout settings decide which backend serves a customer. Invited (canary)
customers and staff move to the listings service first.
"""
