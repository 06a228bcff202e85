"""The released functions that handle advice and errors as text keep working."""

from holdfast.base.explanation import Suggestion
from holdfast.base.plain_text import split_advice as split
from holdfast.report.advice import Advice
from holdfast.report.compat import advice_of, advised, findings, message_of, same_as, text_of
from holdfast.report.outcome import INCONCLUSIVE_HEADLINE

_ADVICE = Advice(
    (
        Suggestion("Add a budget.", "kubectl apply -f - <<'EOF'\nspec:\n  maxUnavailable: 1\nEOF"),
        Suggestion("Add a node."),
    ),
    "holdfast test --tags @WS-110",
    (Suggestion("the log of web-0", "kubectl -n a logs web-0"),),
)
_MESSAGE = "It was away.\nSeen:      one\n           two"


def test_advice_survives_a_round_trip_through_text():
    message = advised(_MESSAGE, _ADVICE)
    assert "\nChange:    Add a budget.\n           kubectl apply -f - <<'EOF'\n" in message
    assert split(message) == (_MESSAGE, _ADVICE)
    assert advice_of({"statusDetails": {"message": message}}) == _ADVICE


def test_a_result_of_an_earlier_release_has_no_advice():
    assert split(_MESSAGE) == (_MESSAGE, Advice())
    assert not advice_of({"status": "passed"})


def test_existing_advice_moves_to_the_end_without_duplicates():
    message = advised(
        "It was away.\nChange:    Add a node.\nAlso:      more", Advice((Suggestion("Add a node."),), "it")
    )
    assert message == "It was away.\nAlso:      more\nChange:    Add a node.\nProve:     it"


def test_a_later_block_replaces_the_earlier_one_for_the_same_findings():
    first = advised("Red.", Advice((Suggestion("[a] Do.", "a: 1"), Suggestion("[c] Other."), Suggestion("Plain."))))
    both = Suggestion("[a] [b] Do both.", "a: 1\nb: 2")
    assert split(advised(first, Advice((both,))))[1].changes == (Suggestion("[c] Other."), Suggestion("Plain."), both)


def test_the_other_functions_still_return_text():
    assert same_as("[a] Do.", "above").startswith("[a] ")
    assert same_as("Do.", "above") == ""
    assert text_of(OSError("gone")) == "OSError: gone"
    assert message_of(OSError("gone")) == f"{INCONCLUSIVE_HEADLINE}\nOSError: gone"
    assert [line.split()[-1] for line in findings(["a"], ["b"])] == ["a", "b"]
