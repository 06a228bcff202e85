"""A reader gets each change only once."""

from holdfast.base.explanation import Advice, Explanation, Suggestion
from holdfast.report.advice import add_advice, refer_back


def test_a_change_is_not_repeated():
    advice = Advice((Suggestion("Add a node."),))
    advised = add_advice(Explanation("It was down.", advice=advice), Advice(advice.changes, "holdfast test"))
    assert advised.advice == Advice(advice.changes, "holdfast test")


def test_a_later_change_replaces_the_earlier_one_for_the_same_findings():
    others = (Suggestion("[c] Other.", codes=["c"]), Suggestion("Plain."))
    first = Explanation("Red.", advice=Advice((Suggestion("[a] Do.", "a: 1", ["a"]), *others)))
    both = Suggestion("[a] [b] Do both.", "a: 1\nb: 2", ["a", "b"])
    assert add_advice(first, Advice((both,))).advice.changes == (*others, both)


def test_only_a_change_with_a_code_can_be_referred_to():
    assert refer_back(Suggestion("[a] Do.", "a: 1", ["a"]), "above") == Suggestion("[a] The same as above.")
    assert refer_back(Suggestion("Do.", "a: 1"), "above") == Suggestion("Do.", "a: 1")
