"""Lets a step be written in other words than its definition has.

`synonyms.yaml` is the table of those words. Start there, and then read `translator.py`.
"""
