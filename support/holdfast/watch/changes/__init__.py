"""Records what changes in the cluster while a team's command runs, and decides when that has settled.

recorder.py     polls the API server in the background; the entry point
states.py       reduces pods, workloads and nodes to the fields that matter here
differences.py  turns two states of an object into changes
namespace.py    follows one namespace, and tracks its unfinished rollouts and Jobs
log.py          stores the changes in bounded memory, and summarises them
report.py       adds them to the report
"""
