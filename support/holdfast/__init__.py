"""The machinery under the features: clusters, clients, observers, faults, evidence."""

import sys

try:
    import fcntl  # noqa: F401 (locks and workers need it, and what else only POSIX has)
except ImportError:
    sys.stderr.write("holdfast does not run on Windows. Run it in WSL 2, or in a Linux container.\n")
    raise SystemExit(2) from None  # ExitCode.USAGE
