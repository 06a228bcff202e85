"""`holdfast watch --url`, without a profile, against a real server."""

import base64
import re
import socket

import pytest

from holdfast.base.errors import ExitCode
from support.tests.fakes.certificates import issue
from support.tests.remote.site import IndependentClient, Site

PASSWORD, SIGNATURE = "correct/horse9", "0f3a9c77d1e2b4"


def test_the_downtime_agrees_with_an_independent_client(team, site):
    client = IndependentClient()
    with client.watching(site.port):
        code, output = team.watch("--url", f"{site.url}/prices", "--max-downtime", "2s", "--", team.release(site, 3))
    assert code == ExitCode.PROMISE_BROKEN, output
    least, most = map(float, re.search(r"Downtime +([\d.]+) to ([\d.]+) s", output).groups())
    their_least, their_most = client.downtime()
    assert least - 0.1 <= their_most, output  # the figures are rounded
    assert their_least <= most + 0.1, output
    assert most - least < 1.5, output
    assert re.search(r"\n\nDo not promote\. At the website .* down for ", output), output
    assert output.splitlines()[-1].startswith('The command "deploy.sh" succeeded')


def test_an_outage_within_the_limit_passes_and_no_secret_is_written(team, site):
    url = site.url.replace("//", "//bob:correct%2Fhorse9@") + f"/prices?sig={SIGNATURE}&pin=42"
    code, output = team.watch("--junit", "--url", url, "--max-downtime", "10s", "--", team.release(site, 0.5), url)
    assert code == ExitCode.OK, output
    assert "released" in output
    assert "\n\nPromote. The change kept every limit." in output
    login = base64.b64encode(f"bob:{PASSWORD}".encode()).decode()
    assert set(site.requests) == {(f"/prices?sig={SIGNATURE}&pin=42", f"Basic {login}")}
    assert not re.findall(rf"horse9|{SIGNATURE}|pin=42|{login}", output + team.all_written())
    assert list(team.folder.rglob("*.py")) == [], "a service that mounts the folder would reload"


def test_a_page_that_already_fails_is_quoted_without_secrets_and_the_command_is_not_run(team, site):
    url = site.url.replace("//", "//bob:correct%2Fhorse9@") + f"/broken?sig={SIGNATURE}"
    code, output = team.watch("--url", url, "--", "touch", "ran")
    assert code == ExitCode.COMMAND_NOT_RUN, output
    assert "was answered 500" in output
    assert 'Could not tell. The command "touch" was not run.' in output
    assert not (team.folder / "ran").exists()
    assert not re.findall(rf"horse9|{SIGNATURE}|Ym9i", output + team.all_written())


def test_an_unreachable_url_is_one_sentence(team):
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{unused.getsockname()[1]}"
        code, output = team.watch("--url", f"{url}/?sig={SIGNATURE}", "--", "touch", "ran")
    assert code == ExitCode.NO_PLATFORM, output
    sentence = (
        rf"holdfast: {url} cannot be reached from this machine[^\n.]*refused\): start it, or correct the port\.\n"
    )
    assert re.search(sentence, output), output
    assert "NOT run" in output
    assert "Could not tell." in output
    assert (team.folder / "reports/latest/summary.md").read_text().startswith("**Could not tell.** ")
    assert not (team.folder / "ran").exists()


@pytest.mark.parametrize("url", ["bob:horse9@shop.test/prices", "ftp://shop.test", "http://bob:horse9/x@shop.test"])
def test_an_invalid_url_is_not_repeated(team, url):
    code, output = team.watch("--dry-run", "--url", url, "--", "true")
    assert (code, "horse9" in output) == (ExitCode.USAGE, False)
    assert "--url is not a valid HTTP or HTTPS URL" in output


def test_the_certificate_is_verified_as_by_any_client(team):
    authority = issue("private")
    site = Site(issue("site", authority, ["127.0.0.1"]).context())
    try:
        code, output = team.watch("--url", site.url, "--", "true")
        assert code == ExitCode.COMMAND_NOT_RUN, output
        assert "SSL_CERT_FILE" in output
        trusted = str(team.write("ca.pem", authority.pem))
        code, output = team.watch("--url", site.url, "--max-downtime", "10s", "--", "true", SSL_CERT_FILE=trusted)
        assert code == ExitCode.OK, output
    finally:
        site.stop()
