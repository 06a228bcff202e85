"""Small workloads on which to test the fixes that holdfast prints. They use the images of the system `single`."""

from support.tests.acceptance.advice.trial import IMAGE

PAGE = {"httpGet": {"path": "/", "port": 8080}}
_SERVER = """
import signal, socket, sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

class Orders(BaseHTTPRequestHandler):
    def do_GET(self):
        body = b"ok"
        if self.path != "/":
            command = b"INCR" if self.path == "/order" else b"GET"
            with socket.create_connection(("store", 6379)) as store:
                store.sendall(command + b" orders\\r\\n")
                body = store.recv(100).split()[-1]
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass

signal.signal(signal.SIGTERM, lambda *_: sys.exit())
ThreadingHTTPServer.request_queue_size = 512
ThreadingHTTPServer(("", 8080), Orders).serve_forever()
"""
SITE = {
    "name": "site",
    "image": IMAGE,
    "command": ["tini", "--", "python3", "-c", _SERVER],
    "ports": [{"name": "http", "containerPort": 8080}],
    "resources": {"requests": {"cpu": "100m"}},
}
VALKEY = {
    "name": "valkey",
    "image": "localhost/holdfast/valkey:1",
    "args": ["valkey-server", "--protected-mode", "no", "--dir", "/data", "--appendonly", "no"],
    "ports": [{"name": "valkey", "containerPort": 6379}],
    "volumeMounts": [{"name": "data", "mountPath": "/data"}],
    "readinessProbe": {"tcpSocket": {"port": 6379}, "periodSeconds": 1},
    "resources": {"requests": {"cpu": "50m"}},
}
EPHEMERAL_DATA = {"name": "data", "emptyDir": {}}


def deploy(trial, kind, name, container, **pod):
    """Create a workload of one replica with its Service, and wait for it."""
    labels, port = {"app": name}, container["ports"][0]
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container], **pod}}
    spec = {"replicas": 1, "selector": {"matchLabels": labels}, "template": template}
    if kind == "StatefulSet":
        spec["serviceName"] = name
    service = {"selector": labels, "ports": [{"name": port["name"], "port": port["containerPort"]}]}
    named = {"metadata": {"name": name}}
    trial.cluster.apply({"apiVersion": "v1", "kind": "Service", **named, "spec": service}, trial.namespace)
    trial.cluster.apply({"apiVersion": "apps/v1", "kind": kind, **named, "spec": spec}, trial.namespace)
    trial.wait_for(f"{kind.lower()}/{name}")


def move_to_claim(trial, name):
    """Replace a StatefulSet's emptyDir with a PVC, following the steps that holdfast prints."""
    spec = trial.cluster.get("statefulsets", name, trial.namespace)["spec"]
    spec["template"]["spec"]["volumes"].remove(EPHEMERAL_DATA)
    storage = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "512Mi"}}}
    spec["volumeClaimTemplates"] = [{"metadata": {"name": "data"}, "spec": storage}]
    trial.kubectl("delete", f"statefulset/{name}", "--cascade=orphan")
    body = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name}, "spec": spec}
    trial.cluster.apply(body, trial.namespace)
    trial.kubectl("delete", f"pod/{name}-0")
