"""The foundation of all other packages: errors, assertions, waiting, matchers, paths and the plugin loader.

Start with `expect.py` and `waiting.py`. They raise the errors in `errors.py`, which carry the record in
`explanation.py`.
"""
