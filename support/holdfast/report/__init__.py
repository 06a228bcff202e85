"""Results and everything that is rendered from them.

`outcome.py` turns the errors of a scenario into a status and an `Explanation`, and `listener.py` writes both into an
Allure result. `verdict.py` and `model.py` read the results back into one `RunReport`. `issues.py` selects what the
first page, the summary, the chat and the exports show of each failure.

Allure's statuses differ from holdfast's verdicts. The status "failed" means that a promise is broken, and the status
"broken" means that the result is inconclusive. A "subject" is the target under test, such as one database.
"""
