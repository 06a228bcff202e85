"""A schedule aligned to the clock."""

import time

from celery.schedules import BaseSchedule, schedstate


class AlignedSchedule(BaseSchedule):
    """A Celery schedule that is due `second` seconds into each clock-aligned period. Missed runs are skipped."""

    def __init__(self, period_s: int, second: int) -> None:
        super().__init__()
        self.period_s, self.second = period_s, second

    def is_due(self, last_run_at):
        """Return whether a scheduled time has passed since the last run, and the seconds until the next one."""
        now = time.time()  # read only once, because much time can pass between two readings on a busy node
        since_due = (now - self.second) % self.period_s
        is_due = now - since_due > last_run_at.timestamp()
        return schedstate(is_due, self.period_s - since_due)

    def __reduce__(self):
        """Support pickling, because Celery copies schedules."""
        return self.__class__, (self.period_s, self.second)
