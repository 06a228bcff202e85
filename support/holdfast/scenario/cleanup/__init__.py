"""What follows the last step: waiting for the system to recover, and checking that nothing is left behind.

The injector runs these checks after every scenario with a fault. Start with `recovery.py`.

    recovery.py          is every component healthy again, and has no other pod restarted?
    recovery_tracker.py  shares one wait for that recovery between the steps and the clean-up
    drift.py             are all labels and settings as they were before the fault?
    left_data.py         records test data in the cluster until it has been removed
    interrupted.py       shortens the clean-up after Ctrl-C
"""
