"""A password that is an ordinary word is masked where it leaks, and not where a feature or a path has that word."""

from __future__ import annotations

import base64

import pytest

from holdfast.base.public_text import PublicText
from holdfast.facts.redaction import MASK, Redactor
from holdfast.journeys import script
from holdfast.profiles.actions import Action
from holdfast.report import feature_text

WORDS = ("editor", "admin", "customer", "postgres")
SHORT_WORDS = ("test", "shop")  # only the patterns mask these
QUOTATIONS = (
    "ok Given the WORD is signed in (0.1 s)",
    "Given the\n      WORD is si…",
    "Given the \x1b[1mWORD\x1b[0m is signed in",
    "<td>Then she sees &quot;WORD&quot;</td>",
    "/work/features/WORD/WORDs.feature:11",
    "12 WORDs waited for WORD-0",
    "kubectl -n WORD exec db-0 -- psql -U WORD",
    "Scenario: Forgotten password: a link is sent",
)
CREDENTIALS = ("redis://the:WORD@is/0", "/login?password=WORD", '{"password": "WORD"}', "Forgotten password: WORD")
ECHOES = ("WORD", '{"error": "WORD is wrong"}', "GET /reset/WORD/", "?pw=WORD&x", "mysql -pWORD", "cli -a WORD ping")


def redactor_for(word: str) -> Redactor:
    public = PublicText()
    public.add(word, f"Given the {word} is signed in", f'Then she sees "{word}"', f"features/{word}/{word}s.feature")
    public.add("Forgotten password: a link is sent")
    public.add_generated(f"kubectl -n {word} exec db-0 -- psql -U {word}")
    public.add_generated(f"cli -a {word} ping")
    public.add_generated("cli connect hunter22 now")
    redactor = Redactor(public)
    redactor.register(word, "hunter22")
    return redactor


@pytest.mark.parametrize("word", [*WORDS, *SHORT_WORDS])
def test_quotations_stay_and_leaks_are_masked(word: str) -> None:
    redactor = redactor_for(word)
    for quotation in QUOTATIONS:
        for leak in (*CREDENTIALS, *(ECHOES if word in WORDS else ())):
            expected = f"{quotation.replace('WORD', word)}\nSeen: {leak.replace('WORD', MASK)}"
            assert redactor.redact(f"{quotation}\nSeen: {leak}".replace("WORD", word)) == expected
            assert redactor.redact(expected) == expected


def test_a_command_does_not_make_its_secret_public() -> None:
    assert redactor_for("admin").redact("cli connect hunter22 now") == f"cli connect {MASK} now"


def test_ids_statuses_and_inline_charts_survive(monkeypatch: pytest.MonkeyPatch) -> None:
    redactor = redactor_for("customer")
    redactor.register("12345", "failed")
    for name in ("redact", "redact_bytes", "redact_tree"):
        monkeypatch.setattr(feature_text, name, getattr(redactor, name))

    def result(secret: str) -> dict[str, object]:
        chart = base64.b64encode(f"<svg>What customers got: {secret}</svg>".encode()).decode()
        return {
            "historyId": "ab12345",
            "status": "failed",
            "steps": [{"name": f"a nested step sends {secret}", "parameters": [{"name": "pin", "value": secret}]}],
            "descriptionHtml": f'<img src="data:image/svg+xml;base64,{chart}">',
        }

    assert feature_text.redact_result(result("hunter22")) == result(MASK)


@pytest.mark.parametrize(
    ("path", "secret"),
    [
        ("/admin/cart;jsessionid=", "A1B2C3"),
        ("/admin/verify/", "eyJhbGciOiJub25lIn0.eyJzdWIiOiIxIn0.c2ln"),
        ("/admin/hooks/", "0f9e8d7c6b5a43210f9e"),
    ],
)
def test_a_token_in_an_actions_path_is_masked(monkeypatch: pytest.MonkeyPatch, path: str, secret: str) -> None:
    public = PublicText()
    monkeypatch.setattr(script, "PUBLIC_TEXT", public)
    action = Action.model_validate({"get": path + secret})
    script._build_step(script.parse_action_call({"opens it": action}, "opens it"), action, ())
    redactor = Redactor(public)
    redactor.register("admin", "0f9e8d7c6b5a43210f9e")
    assert redactor.redact(f"GET {path}{secret} failed") == f"GET {path}{MASK} failed"
