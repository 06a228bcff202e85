"""Results and everything that is rendered from them.

`outcome.py` turns the errors of a scenario into a status and an `Explanation`, and `listener.py` writes both into an
Allure result. `verdict.py` and `model.py` read the results back into one `Run`. `issues.py` selects what the first
page, the summary, the chat and the exports show of each failure.
"""
