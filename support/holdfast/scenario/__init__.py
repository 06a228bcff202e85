"""Everything that one scenario works with. `holdfast docs contributing` follows a scenario through this package.

world.py           the scenario's state, which steps reach as `context.world`; suite.py has that of the whole run
platform/          the platform under test: its workloads, pods and clients
traffic/           Given: the probes that run during a fault
guards/            the checks that reject an unsafe fault
injection/         When: from the words of a step to an injected fault
durations.py       keeps a fault in effect for as long as its step says
fault_control.py   lets a team's own steps end faults
incident.py        one fault under traffic, which connects the When step with the Then steps
judging/           Then: from measurements to the step's result
inspections/       the results of steps that inject no fault
cleanup/           recovery after the last step
"""
