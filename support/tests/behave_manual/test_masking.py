"""A credential in a feature reaches no output of a run, and the feature's other words stay."""

import base64

import pytest

from support.tests.behave_manual.conftest import WORKERS
from support.tests.fakes.small_api import small_api

pytestmark = pytest.mark.process

SECRET = {"API_TOKEN": "st0red-t0ken", "password": "letmein", "DB_PASSWORD": "editor", "username": "clerk-7"}
CREDENTIALS = ("st0red-t0ken", "letmein", "qu3ry-pw", "qu0ted-pw", "t4ble-pw", "r0w-pw", "d0c-pw", "url-pw1", "3nv-t0k")
READABLE = (
    "the editor clerk-7 uses [redacted]",
    'she sends the password "the wrong one"',
    "she sends {secret:shop/password}",
    "Forgotten password: links are sent",
)
FEATURE = '''\
Feature: Till
  Scenario: Forgotten password: links are sent
    Given the editor clerk-7 uses st0red-t0ken
    And she sends the password "the wrong one"
    And she sends {secret:shop/password}
    And she sends the password "letmein"
    And she sends /login?password=qu3ry-pw
    And she sends the password "qu0ted-pw"
    And she sends https://anna:url-pw1@shop.example.org and 3nv-t0k
    And she sends a table
      | user | password |
      | anna | t4ble-pw |
    And she sends a document
      """
      {"password": "d0c-pw"}
      """
    And the till is stuck

  Scenario Outline: Signing in with <password>
    Given she sends <password>

    Examples:
      | password |
      | r0w-pw   |
'''
STEPS = """\
from behave import given

@given("the editor {name} uses {token}")
@given("she sends {token}")
def sends(context, token, name=""):
    pass
"""


@pytest.mark.parametrize("options", ["", WORKERS, "-f json -o reports/run.json -f plain -o reports/run.txt -f pretty"])
def test_no_output_has_a_credential_of_a_feature(project, tmp_path, options):
    project.write("features/till.feature", FEATURE)
    project.write("steps/sending.py", STEPS)
    data = {key: base64.b64encode(value.encode()).decode() for key, value in SECRET.items()}
    with small_api() as api:
        api.body = {"metadata": {"name": "shop"}, "status": {"allowed": True}, "items": [], "gitVersion": "v1.34.0"}
        api.body["spec"] = {}
        api.lists["secrets"] = [{"metadata": {"name": "shop"}, "data": data}]
        api.write_kubeconfig(tmp_path, {"token": "good"})
        console = project.run(f"behave --junit {options}", code=1, DEPLOY_TOKEN="3nv-t0k")

    outputs = {file.name: file.read_text() for file in project.root.glob("reports/**/*") if file.is_file()}
    assert "TESTS-holdfast.xml" in outputs
    leaks = []
    for name, text in {**outputs, "console": console}.items():
        leaks += [f"{credential} in {name}" for credential in CREDENTIALS if credential in text]
    assert not leaks, ", ".join(leaks)
    result = project.results()[0]
    shown = "\n".join([result["name"], *(step["name"] for step in result["steps"])])
    assert [text for text in READABLE if text not in shown] == []
