"""A system that is known only by its URLs and addresses. The observer is a process on this machine."""
