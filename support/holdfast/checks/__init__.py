"""The checks that steps call, and the faults that span a whole installation.

Start with the module that your step imports. `served.py` judges error rates and response times. `web/` has the checks
of a website, and `workloads/` those of pods and releases. The other modules and folders have one subject each, such as
nodes, volumes or NetworkPolicies. After a failure, `diagnosis.py` and `advice.py` add causes and fixes.
"""
