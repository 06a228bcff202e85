"""Checks that a change or a fault leaves the team's `existing_data` intact.

comparison.py   reads every entry before and after, and judges the difference
sources.py      reads one entry, from a store or a website
row_hashes.py   keeps the hashes of many rows on disk, and finds those that are missing
"""
