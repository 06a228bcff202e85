"""An indexed document gives the same results as a plain one, and is scanned only once."""

import json
import uuid

import pytest
from jsonpath import JSONPathMatch

from holdfast.observer.agent import reading
from holdfast.observer.agent.journeys import expectations
from holdfast.observer.agent.journeys.documents import ParsedBody, ReplyCache
from holdfast.observer.agent.journeys.expectations import StepResponse
from holdfast.observer.agent.web import Reply

PATHS = [
    "$.rows[?@.ref == '{id}']",
    "$.rows[?@.ref == {id}].n",
    "$.rows[?'{id}' == @.ref && @.n >= 0].n",
    "$.rows[?@.kind == 'ring' && @.n == {n}]",
    "$.rows[?@.n == {text}].ref",
    "$.rows[?@.text == {text}].ref",
    "$..[?@.ref == '{id}'].n",
    "$.rows[*].tags[?@ == '{id}']",
    "$.rows[?search(@.title, '{id}')].n",
    "$.rows[?match(@.title, '.*{id}.*')].n",
    "$.rows[?@.tags contains '{id}'].n",
    "$.rows[?'{id}' in @.title].n",
]
UNINDEXED = ["$.rows[?@.ref != '{id}'].n", "$.rows[?@.ref == '{id}' || @.n == 0].n", "$.rows[?@.n == {n} && # == 3].n"]


def name(number):
    return f"hf0123abcd{number:06d}000"


def listing(length):
    rows = [{"n": n, "text": str(n), "ref": name(n), "kind": "ring"} for n in (*range(length), 3)]
    rows = [{**row, "title": f"Order {row['ref']}!", "tags": [row["ref"]]} for row in rows]
    return Reply(200, {"content-type": "application/json"}, json.dumps({"rows": [*rows, 7, "odd", None]}).encode())


def values(number):
    return {"id": name(number), "n": number, "text": str(number)}


@pytest.mark.parametrize("path", [*PATHS, *UNINDEXED, "$.rows[*].ref"])
def test_the_index_finds_what_the_library_finds(path):
    alone, shared = ParsedBody(listing(6)), ParsedBody(listing(6))
    shared.shared = True
    assert [shared.find_json(path, values(n)) for n in range(8)] == [alone.find_json(path, values(n)) for n in range(8)]
    assert alone.find_json(path, values(3))


@pytest.mark.parametrize("form", ["json", "<ul>{}</ul>", "{}"])
def test_the_index_finds_the_same_record_ids_as_a_scan(form):
    key = str(uuid.UUID(int=7))
    text = "".join(f'<li><a href="/{name(n)}">{name(n)}</a>{key}' for n in (1, 3, 3))
    reply = listing(6) if form == "json" else Reply(200, {}, form.format(text).encode())
    alone, shared = ParsedBody(reply), ParsedBody(reply)
    shared.shared = True
    for record_id in (name(1), name(3), name(9), key, "ring"):
        results = [
            (
                document.count(record_id),
                document.locations_of(record_id),
                document.contains_text(record_id),
                document.contains_text(f">{record_id}<"),
            )
            for document in (alone, shared)
        ]
        assert results[0] == results[1]
    assert shared.count(name(3)) == 2 * shared.count(name(1)) > 0


@pytest.mark.parametrize(
    ("path", "wanted"),
    [
        *((path, {"exists": True}) for path in PATHS),
        ("$.rows[*].ref", {"equals": "{id}"}),
        ("$.rows[*].n", {"equals": "{n}"}),
        ("$..title", {"contains": "{id}"}),
    ],
    ids=str,
)
def test_the_work_is_linear_in_the_number_of_records(monkeypatch, path, wanted):
    work = []

    def counted(real):
        return lambda *given, **named: work.append(1) or real(*given, **named)

    monkeypatch.setattr(JSONPathMatch, "__init__", counted(JSONPathMatch.__init__))
    monkeypatch.setattr(reading, "json_text", counted(reading.json_text))
    for how in ("equals", "contains"):
        monkeypatch.setitem(expectations._COMPARE, how, counted(expectations._COMPARE[how]))

    def work_for(length):
        cache, reply = ReplyCache(), listing(length)
        work.clear()
        for number in range(length):
            answer = StepResponse("http://shop/rows", reply)
            answer.document = cache.document_of(reply)
            assert list(expectations._json_path_differences(answer, path, wanted, values(number))) == []
        return len(work)

    assert work_for(80) < 4.5 * work_for(20)
