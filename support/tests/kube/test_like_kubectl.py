"""Each kubeconfig here works with holdfast, for plain requests, exec and port-forward, and with a real kubectl."""

import base64
import contextlib
import ipaddress
import json
import os
import shutil
import subprocess
import time
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path
from urllib.parse import quote, urlsplit

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, rsa
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from holdfast.base.errors import ExitCode, Refusal
from holdfast.kube import Cluster
from support.tests.fakes.proxy import proxy
from support.tests.fakes.small_api import SUCCESS, small_api

KUBECTL = shutil.which("kubectl")
NAMES = [x509.DNSName("localhost"), x509.DNSName("api.corp.test")]
NAMES += [x509.IPAddress(ipaddress.ip_address(address)) for address in ("127.0.0.1", "192.0.2.7", "2001:db8::7")]
PASSWORD = "p@ss:w/örd"
PODS = {"name": "pods", "singularName": "pod", "namespaced": True, "kind": "Pod", "verbs": ["get"]}
DOCUMENTS = {  # what kubectl reads before an exec
    "/version": {"gitVersion": "v1.33.0", "major": "1", "minor": "33"},
    "/api": {"kind": "APIVersions", "versions": ["v1"]},
    "/apis": {"kind": "APIGroupList", "groups": []},
    "/api/v1": {"kind": "APIResourceList", "groupVersion": "v1", "resources": [PODS]},
    "/api/v1/namespaces/shop/pods/pod": {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "pod", "namespace": "shop"},
        "spec": {"containers": [{"name": "main"}]},
    },
}


def issue(folder, name, issuer=None, *, key=None, names=(), form=PrivateFormat.PKCS8):
    """Write NAME.crt, NAME.key, and both as NAME.pem. Return the name and the key, which can issue others."""
    key = key or ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name.from_rfc4514_string(f"CN={name}")
    issuer_name, issuer_key = issuer or (subject, key)
    period = datetime(2020, 1, 1), datetime(2120, 1, 1)
    builder = x509.CertificateBuilder(issuer_name, subject, key.public_key(), x509.random_serial_number(), *period)
    extension = x509.SubjectAlternativeName(names) if names else x509.BasicConstraints(True, None)
    certificate = builder.add_extension(extension, critical=False).sign(issuer_key, SHA256()).public_bytes(Encoding.PEM)
    private = key.private_bytes(Encoding.PEM, form, NoEncryption())
    for suffix, content in {"crt": certificate, "key": private, "pem": certificate + private}.items():
        (folder / f"{name}.{suffix}").write_bytes(content)
    return subject, key


@pytest.fixture(scope="module")
def pki(tmp_path_factory):
    """A folder of certificates. None has key identifiers or key usages, so Python 3.13's default rejects them all."""
    folder = tmp_path_factory.mktemp("pki")
    root = issue(folder, "root")
    issue(folder, "server", root, names=NAMES)
    issue(folder, "named", root, names=[x509.DNSName("kubernetes.test")])
    issue(folder, "below", issue(folder, "intermediate", root), names=NAMES)
    rsa_key, old_form = rsa.generate_private_key(65537, 2048), PrivateFormat.TraditionalOpenSSL
    issue(folder, "pkcs1", root, names=NAMES, key=rsa_key, form=old_form)
    issue(folder, "sec1", root, names=NAMES, form=old_form)
    issue(folder, "pkcs8", root, names=NAMES)
    issue(folder, "ed25519", root, names=NAMES, key=ed25519.Ed25519PrivateKey.generate())
    return folder


@dataclass
class Case:
    """A kubeconfig, and what the server demands. `{file}` in a value stands for that file's content in base64."""

    user: dict = field(default_factory=lambda: {"token": "good"})
    cluster: dict = field(default_factory=dict)
    server: str = "https://127.0.0.1:{port}"
    certificate: str = "server"  # the server's; "" for HTTP
    authorization: str = "Bearer good"
    needs_certificate: bool = False
    proxy: str = ""  # its URL, up to the address
    proxy_login: str = ""
    proxy_variable: str = ""  # instead of proxy-url
    plugin: str = ""  # a shell script
    impersonation: list = field(default_factory=list)  # the expected headers


def plugin(script, version="v1", **settings):
    command = {"apiVersion": f"client.authentication.k8s.io/{version}", "command": "./plugin", **settings}
    return {"plugin": script, "user": {"exec": {"interactiveMode": "IfAvailable", **command}}}


def credential(version="v1", status='{"token": "good"}'):
    kind = f'"apiVersion": "client.authentication.k8s.io/{version}", "kind": "ExecCredential"'
    return f'cat <<END\n{{{kind}, "status": {status}}}\nEND'


def with_certificate(name, **more):
    user = {"client-certificate": f"{name}.crt", "client-key": f"{name}.key"} | more.pop("user", {})
    return Case(user, authorization="", needs_certificate=True, **more)


def jwt(expires_at):
    claims = base64.urlsafe_b64encode(json.dumps({"exp": int(expires_at)}).encode()).decode().rstrip("=")
    return f"e30.{claims}.c2ln"


def oidc(token, issuer="https://issuer.test", **more):
    config = {"id-token": token, "client-id": "kubectl", "idp-issuer-url": issuer, **more}
    return {"auth-provider": {"name": "oidc", "config": config}}


FAR = "https://api.corp.test:{port}"
NO_CA = {"certificate-authority": None}
PEM = r'''"$(awk '{printf "%s\\n", $0}' "${0%/*}/sec1.pem")"'''  # a shell expression for that file as a JSON string
ENCODED_LOGIN = f"ann:{quote(PASSWORD, safe='')}@"
IMPERSONATING = {
    "token": "good",
    "as": "zoë",
    "as-uid": "7",
    "as-groups": ["a", "b"],
    "as-user-extra": {"corp.test/scopes": ["x", "y"]},
}
IMPERSONATION = ["user: zoë", "uid: 7", "group: a", "group: b", *(f"extra-corp.test%2fscopes: {x}" for x in "xy")]
CASES = {
    "inline CA": Case(cluster=NO_CA | {"certificate-authority-data": "{root.crt}"}),
    "intermediate CA": Case(cluster={"certificate-authority": "intermediate.crt"}, certificate="below"),
    "the server's own certificate as CA": Case(cluster={"certificate-authority": "server.crt"}),
    "the system's CAs": Case(cluster=NO_CA),
    "insecure": Case(cluster=NO_CA | {"insecure-skip-tls-verify": True}, certificate="below"),
    "tls-server-name": Case(cluster={"tls-server-name": "kubernetes.test"}, certificate="named"),
    "an address as tls-server-name": Case(cluster={"tls-server-name": "192.0.2.7"}),
    "empty settings": Case(
        {"token": "good", "as": "", "as-groups": [], "exec": None, "client-key": "", "username": ""},
        {"proxy-url": "", "tls-server-name": "", "certificate-authority-data": "", "disable-compression": True},
    ),
    "a path": Case(server="https://127.0.0.1:{port}/k8s/clusters/c-1/"),
    "a path and a query": Case(server="https://127.0.0.1:{port}/k8s?a=b#c"),
    "an upper-case scheme": Case(server="HTTPS://localhost:{port}"),
    "no scheme": Case({}, NO_CA, "127.0.0.1:{port}", certificate="", authorization=""),
    "no token over HTTP to localhost by proxy": Case(
        server="http://localhost:{port}", certificate="", authorization="", proxy="http://"
    ),
    "no token over HTTP": Case(server="http://api.corp.test:{port}", certificate="", authorization="", proxy="http://"),
    "tokenFile": Case({"tokenFile": "token"}),
    "tokenFile before token": Case({"tokenFile": "token", "token": "old"}),
    "basic": Case({"username": "zoë", "password": "x"}, authorization="Basic em/Dqzp4"),
    "impersonation": Case(IMPERSONATING, impersonation=IMPERSONATION),
    "impersonation by proxy": Case(IMPERSONATING, server=FAR, proxy="http://", impersonation=IMPERSONATION),
    "oidc": Case(oidc(jwt(4e9)), authorization=f"Bearer {jwt(4e9)}"),
    **{f"{name} key": with_certificate(name) for name in ("pkcs1", "sec1", "pkcs8", "ed25519")},
    "inline key": Case(
        {"client-certificate-data": "{sec1.crt}", "client-key-data": "{sec1.key}", "token": "good"},
        needs_certificate=True,
    ),
    "a certificate before a plugin": with_certificate("pkcs8", **plugin("exit 1")),
    **{f"plugin {version}": Case(**plugin(credential(version), version)) for version in ("v1", "v1beta1")},
    "plugin with YAML": Case(
        **plugin("printf 'apiVersion: client.authentication.k8s.io/v1\\nkind: ExecCredential\\nstatus: {token: good}'")
    ),
    "plugin with variables": Case(
        **plugin(
            credential(status='{"token": "$1$A$B"}'), args=["go"], env=[{"name": "A", "value": "od"}, {"name": "B"}]
        )
    ),
    "plugin with cluster info": Case(
        cluster={"extensions": [{"name": "client.authentication.k8s.io/exec", "extension": {"for": "audience"}}]},
        **plugin(
            f"case $KUBERNETES_EXEC_INFO in *authority-data*audience*) ;; *) exit 1;; esac\n{credential()}",
            provideClusterInfo=True,
        ),
    ),
    "plugin with a certificate": Case(
        authorization="",
        needs_certificate=True,
        **plugin(credential(status=f'{{"clientCertificateData": {PEM}, "clientKeyData": {PEM}}}')),
    ),
    "plugin that leaves a browser open": Case(
        **plugin(f'(while [ -e "$0" ]; do sleep 0.1; done) >&2 &\n{credential()}')
    ),
    **{f"{kind} proxy": Case(server=FAR, proxy=f"{kind}://") for kind in ("http", "https", "socks5")},
    **{
        f"{kind} proxy with a login": Case(server=FAR, proxy=f"{kind}://{ENCODED_LOGIN}", proxy_login=f"ann:{PASSWORD}")
        for kind in ("http", "https", "socks5")
    },
    "proxy for IPv6": Case(server="https://[2001:db8::7]:{port}", proxy="http://"),
    "proxy with tls-server-name": Case(
        server=FAR, proxy="http://", cluster={"tls-server-name": "kubernetes.test"}, certificate="named"
    ),
    "insecure https proxy": Case(server=FAR, proxy="https://", cluster=NO_CA | {"insecure-skip-tls-verify": True}),
    "https proxy that wants the certificate": with_certificate("pkcs8", server=FAR, proxy="https://"),
    "HTTPS_PROXY without a scheme": Case(server=FAR, proxy="ann:x@", proxy_login="ann:x", proxy_variable="HTTPS_PROXY"),
    "socks5 in https_proxy": Case(server=FAR, proxy="socks5://", proxy_variable="https_proxy"),
}


def inline_files(settings, folder):
    def expand(value):
        is_file = isinstance(value, str) and value.startswith("{")
        return base64.b64encode((folder / value.strip("{}")).read_bytes()).decode() if is_file else value

    return {key: expand(value) for key, value in settings.items()}


@contextlib.contextmanager
def serving(case, pki, folder, monkeypatch):
    """Run the case's servers, and yield its kubeconfig: two files, of which the second is JSON in another folder."""
    home = Path(shutil.copytree(pki, folder / "cluster"))
    (home / "token").write_text("good\n")
    (home / "plugin").write_text(f"#!/bin/sh\n{case.plugin}\n")
    (home / "plugin").chmod(0o755)
    for name in ("HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("SSL_CERT_FILE", str(pki / "root.crt"))
    clients = pki / "root.crt" if case.needs_certificate else None
    with contextlib.ExitStack() as stack:
        stack.callback((home / "plugin").unlink)
        api = stack.enter_context(small_api(case.certificate and pki / f"{case.certificate}.pem", clients))
        api.url, api.accepts = case.server.format(port=api.port), {case.authorization}
        prefix = urlsplit(api.url).path.rstrip("/") if "://" in api.url else ""
        api.documents = {prefix + path: body for path, body in DOCUMENTS.items()}
        api.command = [(1, b"through"), SUCCESS]
        cluster = {"certificate-authority": "root.crt"} | case.cluster
        if case.proxy:
            certificate = pki / "server.pem" if case.proxy.startswith("https") else None
            url = case.proxy + stack.enter_context(proxy(case.proxy_login, certificate, clients))
            if case.proxy_variable:
                monkeypatch.setenv(case.proxy_variable, url)
            else:
                cluster["proxy-url"] = url
                monkeypatch.setenv("NO_PROXY", "*")  # it does not apply to proxy-url
        second = {
            "current-context": "other",
            "contexts": [{"name": "shop", "context": {"cluster": "other", "user": "other"}}],
            "clusters": [{"name": "c", "cluster": {"server": api.url, **inline_files(cluster, pki)}}],
            "users": [{"name": "u", "user": inline_files(case.user, pki)}],
        }
        (home / "config").write_text(json.dumps(second, indent="\t"))
        (folder / "config").write_text(
            "current-context: shop\ncontexts: [{name: shop, context: {cluster: c, user: u}}]"
        )
        yield [folder / "config", folder / "missing", home / "config"]
        for headers in api.headers:
            lines = [f"{name.lower()}: {value.encode('latin-1').decode()}" for name, value in headers.items()]
            sent = [line.removeprefix("impersonate-") for line in lines if line.startswith("impersonate-")]
            assert sorted(sent) == sorted(case.impersonation)


def each_case():
    return pytest.mark.parametrize(
        "case",
        [
            pytest.param(case, id=name, marks=[pytest.mark.process] if case.plugin else [])
            for name, case in CASES.items()
        ],
    )


@each_case()
def test_it_works_with_holdfast(case, pki, tmp_path, monkeypatch):
    with serving(case, pki, tmp_path, monkeypatch) as files:
        cluster = Cluster.connect(files, None, 60)
        assert cluster.version() == "v1.33.0"
        assert cluster.exec("shop", "pod", ["tell"]).stdout == "through"
        assert cluster.forward("shop", "pod", 80, "GET", "/")[0] == 204


@pytest.mark.servers
@pytest.mark.skipif(not KUBECTL, reason="needs kubectl")
@each_case()
def test_it_works_with_kubectl(case, pki, tmp_path, monkeypatch):
    # kubectl opens WebSockets through no HTTPS proxy, and the server here does not speak its fallback, SPDY.
    words = ["get", "pod", "pod"] if case.proxy.startswith("https") else ["exec", "-i", "pod", "--", "tell"]
    with serving(case, pki, tmp_path, monkeypatch) as files, (tmp_path / "errors").open("w+") as errors:
        environment = os.environ | {"KUBECONFIG": os.pathsep.join(map(str, files)), "HOME": str(tmp_path)}
        result = subprocess.run(
            [KUBECTL, "-n", "shop", *words],
            env=environment,
            input=b"\n\n",  # without credentials, it asks for a user name and a password
            stdout=subprocess.PIPE,
            stderr=errors,
            timeout=60,
            check=False,
        )
        assert result.returncode == 0, (tmp_path / "errors").read_text()


def test_a_denied_impersonation_is_reported(tmp_path):
    message = 'users "root" is forbidden: User "ann" cannot impersonate resource "users" in API group ""'
    with small_api() as api:
        api.handler_overrides = [lambda handler: handler._answer(403, {"kind": "Status", "message": message})]
        with pytest.raises(Refusal, match="denies the impersonation") as raised:
            Cluster.connect(api.write_kubeconfig(tmp_path, {"token": "good", "as": "root"}), None, 60)
    assert raised.value.exit_code == ExitCode.MISSING_RIGHT


@pytest.mark.parametrize(
    "server", ["https://ann:hunter22@localhost:port", "ftp://localhost", "https://", "https://[::1"]
)
def test_an_invalid_server_is_reported(tmp_path, server):
    with small_api() as api, pytest.raises(Refusal, match="not a valid URL") as raised:
        Cluster.connect(api.write_kubeconfig(tmp_path, {}, server=server), None)
    assert "hunter22" not in str(raised.value)


@pytest.mark.servers
@pytest.mark.skipif(not KUBECTL, reason="needs kubectl")
def test_kubectl_renews_an_expired_oidc_token(pki, tmp_path):
    fresh = jwt(time.time() + 3600)

    def respond(body):
        def handle(handler):
            handler.send_response(200)
            handler.send_header("Content-Type", "application/json")
            handler.send_header("Connection", "close")
            handler.end_headers()
            handler.wfile.write(json.dumps(body).encode())

        return handle

    with small_api(pki / "server.pem") as api, small_api() as issuer:
        tokens = {"access_token": "a", "id_token": fresh, "refresh_token": "second"}
        issuer.handler_overrides = [respond({"token_endpoint": f"{issuer.url}/token"}), respond(tokens)]
        api.accepts, api.documents = {f"Bearer {fresh}"}, DOCUMENTS
        user = oidc(jwt(1), issuer.url, **{"refresh-token": "first"})
        kubeconfig = api.write_kubeconfig(tmp_path, user, **{"certificate-authority": str(pki / "root.crt")})
        assert Cluster.connect(kubeconfig, None, 60).version() == "v1.33.0"
    assert "refresh-token: second" in kubeconfig.read_text()
