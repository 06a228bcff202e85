"""What `holdfast init --curl` makes of commands that browsers and people write."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Refusal
from holdfast.journeys.drafting.recording import shell
from support.tests.init.recordings import HOME, TOKEN, draft_from_curl
from support.tests.journeys.lab import Lab
from support.tests.journeys.shop import PASSWORDS

SCRIPT = r"""#!/bin/sh
set -eu   # it's a script
BASE=${BASE:-https://till.example.org}
TOKEN=$(curl -sS "$BASE/api/login" --json '{"user": "clerk", "password": "typed-in"}' | jq -r .access)
ANSWER=$(curl -sX POST "$BASE/api/orders" -H "Authorization: Bearer $TOKEN" -d @- <<END
{"reference": "My ring"}
END
)
ID=$(echo "$ANSWER" | jq -r '.id')
curl -H "Authorization: Bearer ${TOKEN}" $BASE/api/orders/$ID 2>&1 | jq .
curl -XDELETE -H "Authorization: Bearer $TOKEN" "$BASE/api/orders/$ID" > /dev/null && echo gone
"""
COPIED = rf"""curl '{HOME}/api/login' \
  -H 'content-type: application/json' \
  --data-raw $'{{"user":"clerk","password":"typed-in\u0021"}}' ;
curl '{HOME}/app.css' ;
curl '{HOME}/api/orders' -H 'authorization: Bearer {TOKEN}' -b '_ga=1' --data-raw '{{"reference":"My ring"}}' ;
curl '{HOME}/api/orders/7' --compressed -H 'authorization: Bearer {TOKEN}' -H 'sec-fetch-dest: empty' ;
curl '{HOME}/api/orders/7' -X 'DELETE' -H 'authorization: Bearer {TOKEN}'
"""
BASIC = f"""$ curl -u clerk:typed-in {HOME}/api/orders
$ curl -u clerk:typed-in {HOME}/api/orders -d '{{"reference": "ring"}}'
$ curl -u clerk:typed-in -G {HOME}/api/orders -d reference=ring
$ curl -u clerk:typed-in -X DELETE {HOME}/api/orders/7
"""


@pytest.mark.parametrize("commands", [SCRIPT, COPIED, BASIC], ids=["script", "copied", "basic"])
def test_the_journey_finds_a_lost_write_and_removes_only_its_own(
    commands: str, lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    draft = draft_from_curl(tmp_path, commands)
    assert "typed-in" not in draft.text
    assert TOKEN not in draft.text
    monkeypatch.setenv("TILL_PASSWORD", PASSWORDS["clerk"])
    theirs = lab.shop.order("somebody's", user="clerk")
    scenario = lab.scenario(draft.actions, journey=draft.journey)
    scenario.does("a customer", draft.journey["first"])
    scenario.repeats("the customer", draft.journey["again"])
    scenario.wait_for_successes()
    assert scenario.errors() == set()
    lab.shop.orders.pop()
    assert len(scenario.ledger().lost) == 1
    assert (scenario.run_clean_ups(), lab.shop.orders) == ([], [theirs])


@pytest.mark.parametrize(
    "command",
    [
        rf"""curl '{HOME}/a?b\[\]=1' -X 'PUT' --data-raw $'{{"c":"it\'s 5$ \u0026 \\"so\\""}}'""",
        f'curl ^"{HOME}/a?b^\\[^\\]=1^" ^\r\n -X ^"PUT^" ^\r\n'
        ' --data-raw ^"^{^\\^"c^\\^":^\\^"it\'s 5^$ ^& ^\\^\\^\\^"so^\\^\\^\\^"^\\^"^}^"',
        f"""```sh\ncurl -g --request=PUT \\  \r\n --url {HOME}/a?b[]=1\n  -d '{{"c":"it'"'"'s 5$ & \\"so\\""}}'\n```""",
        f"""curl.exe\xa0-sSXPUT `\n --url-query b[]=1 {HOME}/a -m 5 """
        """--json "{\\"c\\":\\"it's 5\\$ & \\\\\\"so\\\\\\"\\"}" """,
    ],
    ids=["bash", "cmd", "manual", "typed"],
)
def test_one_request_in_many_spellings(command: str, tmp_path: Path) -> None:
    (action,) = draft_from_curl(tmp_path, command).all_actions.values()
    assert action == {"put": "/a", "query": {"b[]": "1"}, "json": {"c": 'it\'s 5$ & "so"'}}


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ("-d a=1 -d a=2 --data-urlencode 'b=x&y'", {"form": {"a": ["1", "2"], "b": "x&y"}}),
        ("-F a=1 -F 'photo=@/home/me/ring.png'", {"files": {"photo": {"name": "{id}.png", "text": "{id}"}}}),
        (
            "-H 'Content-Type: text/xml' -d '<a><password>mine</password></a>'",
            {"text": "<a><password>{env:TILL_PASSWORD}</password></a>"},
        ),
        ('-H "X-Api-Key: $MY_KEY" -d @body.json', {"headers": {"X-Api-Key": "{env:MY_KEY}"}, "json": {"a": 1}}),
        ('-H "Idempotency-Key: $(uuidgen)" -X POST', {"headers": {"Idempotency-Key": "{uuid}"}}),
        ('-X PUT -H "Authorization:\xa0Bearer\xa0$KEY"', {"headers": {"Authorization": "Bearer {env:KEY}"}}),
        ("\x1b[31m-X\x1b[0m PUT", {"put": "/a"}),
        ("-d a=1 -L", {"follow": True}),
    ],
)
def test_options(options: str, expected: Any, tmp_path: Path) -> None:
    (tmp_path / "body.json").write_text('{"a": 1}')
    (action,) = draft_from_curl(tmp_path, f"curl {HOME}/a {options}").all_actions.values()
    assert {key: action.get(key) for key in expected} == expected


def test_a_copied_form_is_submitted_in_the_copied_session(tmp_path: Path) -> None:
    headers = f"-b 'sessionid=mine' -H 'referer: {HOME}/notes/new' -H 'accept: text/html'"
    actions = draft_from_curl(
        tmp_path, f"curl {HOME}/notes {headers} --data-raw 'authenticity_token=abc&note%5Btitle%5D=Milk'"
    ).actions
    assert actions["signs in"]["then_send"] == {"Cookie": "{env:TILL_COOKIE}"}
    assert actions["creates a note"] == {"submit": "/notes/new", "form": {"note[title]": "{id}"}}


def test_nothing_in_the_file_is_run(tmp_path: Path) -> None:
    draft = draft_from_curl(tmp_path, f'SECRET=$(touch {tmp_path}/ran)\ncurl "$HOST/a?b=$SECRET"')
    assert not (tmp_path / "ran").exists()
    assert draft.actions["gets the a"]["query"] == {"b": "{env:SECRET}"}
    assert "Set `url`" in draft.output


def test_a_number_keeps_its_digits(tmp_path: Path) -> None:
    assert "json: {price: 19.90}" in draft_from_curl(tmp_path, f"""curl {HOME}/a -d '{{"price": 19.90}}'""").text


@pytest.mark.parametrize(
    "body",
    [
        r""" '{\"user\":\"o''neil\",\"password\":\"typed-in\",\"note\":\"$5 \\\"a\\\"\"}' """,
        r""" "{`"user`":`"o'neil`",`"password`":`"typed-in`",`"note`":`"`$5 \`"a\`"`"}" """,
        r""" "{\`"user\`":\`"o'neil\`",\`"password\`":\`"typed-in\`",\`"note\`":\`"`$5 \\\`"a\\\`"\`"}" """,
        r""" "{""user"":""o'neil"",""password"":""typed-in"",""note"":""`$5 \""a\"" ""}" """.replace(' ""}', '""}'),
    ],
    ids=["backslash", "backtick", "both", "doubled"],
)
def test_json_that_is_quoted_for_powershell(body: str, tmp_path: Path) -> None:
    draft = draft_from_curl(tmp_path, f'$base = "{HOME}"  # it\'s ours\ncurl.exe "$base/api/login" `\n -d{body}')
    assert draft.actions["signs in"]["json"] == {"user": "o'neil", "password": "{env:TILL_PASSWORD}", "note": '$5 "a"'}
    assert draft.site["url"] == HOME


def test_json_that_has_lost_its_quotes_is_rejected(tmp_path: Path) -> None:
    with pytest.raises(Refusal, match="line 2: its body is not valid JSON"):
        draft_from_curl(tmp_path, f'\ncurl {HOME}/api/login -d "{{"password":"typed-in"}}"')


def test_a_script_with_too_many_words_is_rejected(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shell, "_MAX_TOKENS", 100)
    with pytest.raises(Refusal, match="more than 100 words and lines"):
        draft_from_curl(tmp_path, f"curl {HOME}/a\n" + "echo hello\n" * 50)


@pytest.mark.parametrize(
    ("account", "user"),
    [("clerk:typed-in", "clerk"), ("livekey:", "{env:TILL_USER}"), (f"{TOKEN}:ab", "{env:TILL_USER}")],
)
def test_a_user_name_is_plain_text_unless_it_may_be_a_key(account: str, user: str, tmp_path: Path) -> None:
    action = draft_from_curl(tmp_path, f"curl -u {account} {HOME}/a").actions["signs in"]
    assert action["basic"] == user + ":{env:TILL_PASSWORD}"
