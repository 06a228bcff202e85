"""What follows the last step: waiting for recovery, and checking that nothing is left behind."""
