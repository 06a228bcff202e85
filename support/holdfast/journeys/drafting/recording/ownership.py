"""Decides which drafted actions may run: those that change only what the journey itself has created.

Page 7 of the recording may be anybody's page in the installation under test. So a change or a deletion must name its
record by {id}, or by the key that the creation returned. Only a new record may refer to an existing one, as its parent.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from functools import cache

from holdfast.journeys.drafting import wording
from holdfast.journeys.drafting.draft import CART, Draft, dict_or_empty
from holdfast.journeys.drafting.recording import references
from holdfast.journeys.drafting.recording.exchange import CREATE_VERBS, STATE_VERBS, Exchange, Leaf, is_plural
from holdfast.journeys.drafting.recording.records import CreatedRecord
from holdfast.journeys.drafting.recording.value_sources import identified_resources
from holdfast.journeys.drafting.recording.values import ValueTemplater
from holdfast.profiles.actions import placeholders

_DANGEROUS = re.compile(
    r"\b(pay(ment|out)?|refund|transfer|charge|withdraw(al)?|invit(e|ation)|send|sm?s|(e ?)?mail)\b"
)
_CHANGES_NO_RECORD = re.compile(r"\b(search|query|validate|preview|refresh|token|verify|otp|[2m]fa|(log|sign) ?in)$")
# SQL, or a further GraphQL mutation such as updateProject or project_delete
_EMBEDDED_CHANGE = re.compile(
    r"(?i:\b(delete\s+from|update\s+\S+\s+set|(drop|alter|truncate)\s+table)\b)"
    r"|\b(delete|remove|update|upsert)[A-Z_]|(?i:\w(delete|remove|update|upsert))\s*\("
)
_NESTED_UPDATE = re.compile(r"_attributes[\W\d]+id\W*$")  # Rails changes the record in project_attributes[id]
_CART_OWNER = re.compile(rf"{CART.pattern}|\b(user|customer|account)\b")
# Fields by which many APIs find an existing record and overwrite it (an upsert), as "<kind of record>: <field>".
_NATURAL_KEY = re.compile(
    r".*: (code|handle|external id)"
    r"|.*\b(product|item|article|book|variant): (sku|ean|gtin|upc|isbn|barcode)"
    r"|.*\b(user|customer|contact|subscriber|member|account): (e ?mail|email address|user ?name)"
)
_UNPROVEN = "nothing shows that it changes only a record that the journey creates"
_DEPENDENT = "it needs an action that is commented out"


def is_dangerous(exchange: Exchange) -> bool:
    """Return whether a request seems to move money, send a message or delete something."""
    resource = " ".join(exchange.nouns if exchange.graphql_operation[1] else exchange.nouns[-1:])
    return exchange.may_remove or (exchange.writes and bool(_DANGEROUS.search(resource)))


class OwnershipCheck:
    """Checks the drafts of one recording against the records that it created."""

    def __init__(
        self, drafts: Mapping[Exchange, Draft], records: Sequence[CreatedRecord], values: ValueTemplater
    ) -> None:
        self._drafts, self._values = drafts, values
        self._record_by_write = {record.write: record for record in records}
        # Each request is compared with every record.
        self._references = cache(self._find_references)
        self._path_references = cache(lambda exchange: references.path_references(drafts[exchange].action))
        self._nouns: set[str] = set()
        for exchange in drafts:
            self._nouns.update(exchange.nouns)

    def disable_unsafe_drafts(self, sign_in: Sequence[Exchange]) -> None:
        """Set `disabled_because` on each draft that may change an existing record, or that needs such a draft."""
        enabled = [exchange for exchange in self._drafts if exchange not in sign_in]
        while True:  # a creation may be safe only as long as its deletion is
            for exchange in enabled:
                self._drafts[exchange].disabled_because = self._objection(exchange)
            remaining = [exchange for exchange in enabled if not self._drafts[exchange].disabled_because]
            if remaining == enabled:
                break
            enabled = remaining
        for exchange in enabled:
            if exchange in self._record_by_write and (parents := self._foreign_references(exchange)):
                self._drafts[exchange].notes.append(
                    f"it adds to a record that the recording did not create ({_describe(parents)}): use a test record"
                )

    def _objection(self, exchange: Exchange) -> str:
        """Return why a request must not run, or "" if it may."""
        needed = list(self._values.dependencies[exchange])
        needed += [write for write, record in self._record_by_write.items() if exchange in (record.read, record.undo)]
        if any(self._drafts[other].disabled_because for other in needed):
            return _DEPENDENT
        foreign = self._foreign_references(exchange)
        is_action_link = exchange.location and any(leaf.place == "path" for leaf in foreign)  # such as GET /done/7
        if not (exchange.writes or exchange.may_remove or exchange.verbs.intersection(STATE_VERBS) or is_action_link):
            return ""
        if record := self._record_by_write.get(exchange):
            if key := _fixed_natural_key(record, self._drafts[exchange]):
                return f"it may overwrite an existing record with the same {key}; put {{id}} into that field"
            is_safe = self._only_adds(record, foreign) or (not foreign and self._changes_own_record(exchange, []))
        elif exchange.method == "POST" and not exchange.verbs and _CHANGES_NO_RECORD.search(exchange.nouns[-1]):
            is_safe = not (_embeds_change(exchange) or any(leaf.place == "path" for leaf in foreign))
        else:
            is_safe = self._changes_own_record(exchange, foreign)
        if is_safe:
            return ""
        if foreign:
            return f"it may change a record that the recording did not create ({_describe(foreign)})"
        return _UNPROVEN

    def _only_adds(self, record: CreatedRecord, foreign: Sequence[Leaf]) -> bool:
        """Return whether a write creates a record, and leaves the existing records that it names as they are."""
        write = record.write
        if _embeds_change(write) or any(_may_name_written_record(record, leaf) for leaf in foreign):
            return False
        is_removed = bool(record.undo and not self._drafts[record.undo].disabled_because)
        # An edit of /wiki/about may return an id too, but no later request takes "about" for a kind of record.
        is_kind = _is_collection(record) or bool(record.undo and record.noun in record.undo.nouns)
        is_proven = write.status == 201 or (is_kind and (is_removed or bool(record.key_source)))
        in_cart = bool(CART.search(" ".join(write.nouns)))  # a cart belongs to the journey's session
        if not foreign:
            return is_proven or in_cart or _is_collection(record)
        if is_dangerous(write):
            return False
        if in_cart:
            return not any(
                _CART_OWNER.search(" ".join(identified_resources(write, leaf))) and not _comes_from_response(leaf)
                for leaf in foreign
            )
        # Only a deletion shows that POST /projects/41/transitions leaves the project as it was.
        only_refers = all(_comes_from_response(leaf) and leaf.place != "path" for leaf in foreign)
        return is_proven and (is_removed or only_refers)

    def _changes_own_record(self, exchange: Exchange, foreign: Sequence[Leaf]) -> bool:
        """Return whether a request targets a record of the journey, and names no others but that record's parents."""
        for record in self._record_by_write.values():
            if record.write is exchange or not self._targets(exchange, record):
                continue
            others = [leaf for leaf in foreign if not self._is_parent(exchange, record, leaf)]
            if all(self._echoes_own_value(exchange, record, leaf) for leaf in others):
                return True
        return False

    def _is_parent(self, exchange: Exchange, record: CreatedRecord, leaf: Leaf) -> bool:
        """Return whether a request names an existing record in the same role as the record's creation did."""
        if leaf.place != "path" and record.is_id_of_same_kind(exchange, leaf):
            return False
        parents = self._foreign_references(record.write)
        return any((leaf.key, leaf.value) == (parent.key, parent.value) for parent in parents)

    def _targets(self, exchange: Exchange, record: CreatedRecord) -> bool:
        """Return whether a record is what a request changes, and not just a value that it stores elsewhere."""
        own = [leaf for leaf in self._references(exchange) if self._names(record, leaf)]
        in_path = self._path_references(exchange)
        if in_path and in_path[-1] in own:
            return _is_in_same_collection(exchange, record, in_path[-1])
        if exchange.method == "PUT" and any(int in map(type, leaf.steps) for leaf in own):
            return False  # a list replaces the whole collection
        if exchange.graphql_operation[1]:
            is_same_kind = record.noun in exchange.nouns
        else:
            is_same_kind = exchange.nouns[-1] == record.noun
        if not is_same_kind or any(record.is_id_of_same_kind(exchange, leaf) for leaf in in_path):
            return False
        if exchange is record.undo and "id" in placeholders(self._drafts[exchange].action):
            return True
        return any(record.is_id_of_same_kind(exchange, leaf) for leaf in own)

    def _echoes_own_value(self, exchange: Exchange, record: CreatedRecord, leaf: Leaf) -> bool:
        """Return whether an update only sends back a value from the record's own responses, such as its revision."""
        if exchange.may_remove or leaf.place == "path" or record.is_id_of_same_kind(exchange, leaf):
            return False
        sources = filter(None, [record.write, record.read, *record.completions])
        return any(self._values.keeps[source].keys() & set(placeholders(leaf.value)) for source in sources)

    def _find_references(self, exchange: Exchange) -> list[Leaf]:
        action = self._drafts[exchange].action
        return [*references.path_references(action), *references.field_references(exchange, action, self._nouns)]

    def _foreign_references(self, exchange: Exchange) -> list[Leaf]:
        """Return the values in a draft that name a record which the journey does not create."""
        records = self._record_by_write.values()
        return [leaf for leaf in self._references(exchange) if not any(self._names(record, leaf) for record in records)]

    def _names(self, record: CreatedRecord, leaf: Leaf) -> bool:
        """Return whether a drafted value is the placeholder of a record's key, or a name that holdfast generates."""
        if leaf.value in ("{uuid}", *record.id_substitutions.values()):
            return True
        if not record.key_source or _may_return_existing_record(record):
            return False
        source, selector = record.key_source
        return any(
            leaf.value == f"{{{name}}}" and kept == selector for name, kept in self._values.keeps[source].items()
        )


def _embeds_change(exchange: Exchange) -> bool:
    """Return whether a request carries a statement that changes or deletes records."""
    statements = [leaf.value for leaf in exchange.leaves if leaf.key in ("query", "q", "sql", "statement")]
    return any(map(_EMBEDDED_CHANGE.search, [exchange.text, *statements]))


def _is_in_same_collection(exchange: Exchange, record: CreatedRecord, key: Leaf) -> bool:
    """Return whether a path uses a record's key where the record was created. Elsewhere it may be another's."""
    write = record.write
    scope = set(write.nouns[:-1]) - {"api", "admin", record.noun}
    if is_plural(key.key) and wording.singular(key.key) in scope:
        return False  # the write returned the key of its parent
    if record.noun not in exchange.nouns:
        return True
    other_scope = set(exchange.nouns[: exchange.nouns.index(record.noun)]) - {"api", "admin"}
    if not record.id_substitutions:  # POST /teams/41/users may only link a user, whom DELETE /users/7 would remove
        return scope <= other_scope or bool(CART.search(" ".join(scope)))
    return scope <= other_scope or other_scope <= scope


def _may_return_existing_record(record: CreatedRecord) -> bool:
    """Return whether a write could be a "get or create": it sends nothing unique, and gets a plain 200."""
    write = record.write
    if CART.search(" ".join(write.nouns)):
        return False
    if write.graphql_operation[1] and "to" in write.nouns[1:]:  # addCommentToPost may return the post
        return True
    if record.id_substitutions or write.verbs.intersection(CREATE_VERBS):
        return False
    return write.status == 200


def _fixed_natural_key(record: CreatedRecord, draft: Draft) -> str:
    """Return a field of a creation that keeps its recorded value although it may identify the record, or ""."""
    if CART.search(" ".join(record.write.nouns)):
        return ""
    fields = dict_or_empty(draft.action.get("json") or draft.action.get("form"))
    for wrapper in (record.noun, "data", "attributes"):
        fields = fields | dict_or_empty(fields.get(wrapper))
    for name, value in fields.items():
        is_fixed = value != "" and {"id", "uuid"}.isdisjoint(placeholders(value))
        if is_fixed and _NATURAL_KEY.fullmatch(f"{record.noun}: {' '.join(wording.split_words(name))}"):
            return str(name)
    return ""


def _may_name_written_record(record: CreatedRecord, leaf: Leaf) -> bool:
    """Return whether a write may overwrite the record that a value names, as POST /notes with an `id` may."""
    write = record.write
    if leaf.place == "path":
        is_new = write.status == 201 or not write.verbs.isdisjoint(CREATE_VERBS)
        return not is_new and leaf.value == write.segments[-1] and not (record.key and _is_collection(record))
    if _NESTED_UPDATE.search(".".join(map(str, leaf.steps))):
        return True
    return identified_resources(write, leaf) == set(record.noun.split()) and not CART.search(" ".join(write.nouns))


def _is_collection(record: CreatedRecord) -> bool:
    """Return whether a POST goes to an endpoint such as /api/orders or /books/add, whose end cannot be a slug."""
    write = record.write
    if not write.verbs.isdisjoint(CREATE_VERBS) or _CHANGES_NO_RECORD.search(write.nouns[-1]):
        return True
    if write.graphql_operation[1]:
        return False
    *parents, name = [
        segment for segment in write.segments if not re.fullmatch(r"api|v\d[\w.]*|save|submit|autosave", segment)
    ] or [""]
    # A name such as /order could also be a command or a script, like /rpc or /index.php.
    seems_new = bool(record.key_source or (record.id_substitutions and "." not in name))
    return "-" not in name and (is_plural(name) or (seems_new and not parents))


def _comes_from_response(leaf: Leaf) -> bool:
    """Return whether a drafted value comes from an earlier response, unlike a fixed id or a variable."""
    return bool(re.fullmatch(r"\{\w+\}", leaf.value))


def _describe(leaves: Sequence[Leaf]) -> str:
    """List drafted values for a comment, such as "pages/7, owner_id=3"."""
    texts = [f"{leaf.key}{'/' if leaf.place == 'path' else '='}{leaf.value}" for leaf in leaves]
    return ", ".join(dict.fromkeys(texts))
