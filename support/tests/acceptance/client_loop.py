"""An independent client to compare holdfast's figures with. It shares no code with holdfast, and runs in a pod.

`python3 client_loop.py URL TEXT` requests the URL ten times a second, on a new connection each time, without retries
and without waiting for earlier responses. It prints a line of JSON for each request.
"""

import http.client
import json
import os
import sys
import threading
import time
import urllib.request

INTERVAL_S = 0.1
TIMEOUT_S = 10.0


def send(url, expected_text):
    start, error = time.time(), None
    try:
        with urllib.request.urlopen(url, timeout=TIMEOUT_S) as response:
            if expected_text not in response.read().decode():
                error = "wrong page"
    except (OSError, http.client.HTTPException) as failure:
        error = str(failure)
    line = json.dumps({"start": start, "end": time.time(), "error": error})
    os.write(sys.stdout.fileno(), f"{line}\n".encode())  # one write, so that the threads' lines do not mix


def outage_bounds(requests):
    """Return the shortest and the longest outage, in seconds, that can explain the failures among these requests."""
    failed = [request for request in requests if request["error"]]
    served = [request for request in requests if not request["error"]]
    assert failed, "The loop saw no outage."
    first_start = min(request["start"] for request in failed)
    first_end = min(request["end"] for request in failed)
    last_start = max(request["start"] for request in failed)
    up_before = max(request["start"] for request in served if request["start"] < first_start)
    up_again = min(request["end"] for request in served if request["start"] > last_start)
    return max(0.0, last_start - first_end), up_again - up_before


if __name__ == "__main__":
    while True:
        threading.Thread(target=send, args=sys.argv[1:]).start()
        time.sleep(INTERVAL_S)
