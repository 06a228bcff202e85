"""The released functions that handle advice and errors as text keep working."""

from holdfast.report.advice import Advice, Item, advice_of, advised, same_as, split
from holdfast.report.outcome import INCONCLUSIVE_HEADLINE, findings, message_of, text_of

_ADVICE = Advice(
    (Item("Add a budget.", "kubectl apply -f - <<'EOF'\nspec:\n  maxUnavailable: 1\nEOF"), Item("Add a node.")),
    "holdfast test --tags @WS-110",
    (Item("the log of web-0", "kubectl -n a logs web-0"),),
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
    message = advised("It was away.\nChange:    Add a node.\nAlso:      more", Advice((Item("Add a node."),), "it"))
    assert message == "It was away.\nAlso:      more\nChange:    Add a node.\nProve:     it"


def test_a_later_block_replaces_the_earlier_one_for_the_same_findings():
    first = advised("Red.", Advice((Item("[a] Do.", "a: 1"), Item("[c] Other."), Item("Plain."))))
    both = Item("[a] [b] Do both.", "a: 1\nb: 2")
    assert split(advised(first, Advice((both,))))[1].changes == (Item("[c] Other."), Item("Plain."), both)


def test_the_other_functions_still_return_text():
    assert same_as("[a] Do.", "above").startswith("[a] ")
    assert same_as("Do.", "above") == ""
    assert text_of(OSError("gone")) == "OSError: gone"
    assert message_of(OSError("gone")) == f"{INCONCLUSIVE_HEADLINE}\nOSError: gone"
    assert [line.split()[-1] for line in findings(["a"], ["b"])] == ["a", "b"]
