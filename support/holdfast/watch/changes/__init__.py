"""Records what changes on the platform while a team's command runs, and decides when that has settled.

recording.py    what every recorder does
instances.py    the recorder for Docker Compose, and for a system behind a URL
recorder.py     the recorder for Kubernetes, which polls the API server in the background
states.py       reduces pods, workloads and nodes to the fields that matter here
differences.py  turns two states of an object into changes
namespace.py    follows one namespace, and tracks its unfinished rollouts and Jobs
log.py          stores the changes in bounded memory, and summarises them
report.py       adds them to the report
"""
