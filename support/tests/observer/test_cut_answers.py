"""A response that the API server's proxy truncates is detected, and the query is not run twice."""

import json
import threading
from contextlib import contextmanager
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

from holdfast.kube import Cluster
from holdfast.observer.agent import server
from holdfast.observer.in_cluster import AgentClient
from holdfast.observer.observer import ObserverError
from support.tests.fakes.kubelet_fake import real_agent

ANSWER = {"text": "x" * 6000}


@contextmanager
def cutting(port, methods, folder):
    """A cluster whose proxy to the agent at this port sends half of each answer to these methods."""

    class Proxy(BaseHTTPRequestHandler):
        def do_GET(self):
            status, body, is_for_pod = 200, b"{}", "/proxy/" in self.path
            if is_for_pod:
                line = HTTPConnection("127.0.0.1", port)
                sent = self.rfile.read(int(self.headers.get("content-length", 0)))
                line.request(self.command, self.path.partition("/proxy")[2], sent)
                status, body = (answer := line.getresponse()).status, answer.read()
            self.send_response(status)
            self.send_header("content-length", str(len(body)))
            self.end_headers()
            self.wfile.write(body[: len(body) // 2] if is_for_pod and self.command in methods else body)

        do_POST = do_GET  # noqa: N815

    with ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as api:
        threading.Thread(target=api.serve_forever, args=(0.01,), daemon=True).start()
        config = {
            "current-context": "one",
            "contexts": [{"name": "one", "context": {"cluster": "one", "user": "one"}}],
            "clusters": [{"name": "one", "cluster": {"server": f"http://127.0.0.1:{api.server_port}"}}],
            "users": [{"name": "one", "user": {"token": "good"}}],
        }
        (file := folder / "kubeconfig").write_text(json.dumps(config))
        try:
            yield Cluster.connect(file, None, 60)
        finally:
            api.shutdown()


@pytest.fixture
def asked(monkeypatch):
    questions = []

    async def ask(question):
        questions.append(question)
        return ANSWER

    monkeypatch.setattr(server, "run_query", ask)
    return questions


def test_a_truncated_response_is_fetched_without_repeating_the_query(tmp_path, asked):
    with real_agent(tmp_path) as port, cutting(port, ["POST"], tmp_path) as cluster:
        assert AgentClient(cluster, "one", "agent").call("POST", "ask", {"kind": "sql"}, 60) == ANSWER
    assert asked == [{"kind": "sql"}]


def test_a_response_that_is_always_truncated_is_an_observer_error(tmp_path, asked):
    with real_agent(tmp_path) as port, cutting(port, ["POST", "GET"], tmp_path) as cluster:
        agent = AgentClient(cluster, "one", "agent")
        with pytest.raises(ObserverError, match="bytes are missing"):
            agent.call("POST", "ask", {"kind": "sql"}, 60)
    assert len(asked) == 1
