"""The phrases that depend on the profile: what a step may call its websites, workloads and stores."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from itertools import chain

from holdfast.language.wording.table import read_table
from holdfast.language.wording.tokens import Tokens, tokenize
from holdfast.profiles import Profile
from holdfast.profiles.stores import CACHE, member_of

_WEBSITE = "website"
_PART_PHRASES = (_WEBSITE, "service", "workload", "backend", "sentinel", "record")
_STORE_PHRASES = ("store", "external store", "server", "named server", "unnamed store", "store entry")


@dataclass(slots=True)
class ProfilePhrase:
    """The wordings of a phrase, each with its meaning. `implied` is what a step may mean if it leaves it out."""

    wordings: list[tuple[Tokens, str]] = field(default_factory=list)
    implied: list[str] = field(default_factory=list)

    def add(self, meaning: str, wordings: Iterable[str], *, implied: bool = False) -> None:
        """Add wordings that all have one meaning."""
        self.wordings.extend((tokens, meaning) for tokens in map(tokenize, wordings) if tokens)
        if implied and meaning not in self.implied:
            self.implied.append(meaning)


def profile_phrases(profiles: Sequence[Profile]) -> dict[str, ProfilePhrase]:
    """Return the phrases for the names in these profiles, by the name that the table of synonyms uses for them."""
    phrases = {name: ProfilePhrase() for name in (*_PART_PHRASES, *_STORE_PHRASES)}
    entries: set[str] = set()
    sites: set[str] = set()
    for profile in profiles:
        entries.update(profile.entries, profile.stores)
        sites.update(profile.web)
    website_words = [_WEBSITE, *_general_words(_WEBSITE, entries | sites)]
    phrases[_WEBSITE].add(_WEBSITE, website_words, implied=True)
    phrases["service"].add(_WEBSITE, website_words)
    for profile in profiles:
        whole_websites = {
            *profile.web,
            *(site.workloads[0] for site in profile.web.values() if len(site.workloads) == 1),
        }
        for name in profile.workloads:
            phrases["workload"].add(name, _name_wordings(name), implied=True)
            if name not in whole_websites:
                phrases["backend"].add(name, _name_wordings(name))
        for name in profile.section(CACHE):
            phrases["sentinel"].add(f"{name} sentinel", sorted(set(read_table("synonyms")["sentinel"]) - entries))
        phrases["record"].add("record", _record_words(profile))
        if len(sites) == 1:  # otherwise "the website" might not be the site that the author names
            _add_only_website(phrases, profile, entries, website_words)
    for noun, name, wordings in _store_wordings(profiles, entries | sites):
        suffix = f' "{name}"' if name else ""
        with_cluster = [*wordings, *(f"{wording} cluster" for wording in wordings)]
        phrases["store"].add(noun + suffix, with_cluster, implied=not name)
        phrases["server"].add(member_of(noun) + suffix, with_cluster, implied=not name)
        phrases["store entry"].add(name or noun, with_cluster)
        if name:
            phrases["named server"].add(member_of(noun) + suffix, with_cluster)
        else:
            phrases["unnamed store"].add(noun, with_cluster)
        if any(profile.section(noun).keys() & profile.external_stores for profile in profiles):
            phrases["external store"].add(noun + suffix, wordings)
    return phrases | _counted_phrases(phrases, profiles)


def reserved_words(profiles: Sequence[Profile]) -> frozenset[str]:
    """Return the words that mean something, so that the grammar must not accept them as just any word."""
    table = read_table("synonyms")
    words = {*table["reserved"], *chain.from_iterable(table["names"].values())}
    for profile in profiles:
        words.update(profile.entries, profile.stores, map(short_site_name, profile.web))
    return frozenset(word.lower() for word in words)


def short_site_name(name: str) -> str:
    """Return "wiki" for a website that is named after its host, "wiki.example.org". Other names stay as they are."""
    label = name.removeprefix("www.").partition(".")[0]
    return name if label.isdigit() else label


def _add_only_website(phrases: dict[str, ProfilePhrase], profile: Profile, entries: set[str], nouns: list[str]) -> None:
    """Add the names of a profile's only website. The name of a workload or store keeps its meaning."""
    table = read_table("synonyms")
    taken = {*entries, *chain.from_iterable(table["names"].values())}
    for name, site in profile.web.items():
        names = [name] if short_site_name(name) in taken else [name, short_site_name(name)]
        for known_as in names:
            phrases["service"].add(_WEBSITE, _name_wordings(known_as, nouns))
            if known_as not in entries:
                phrases[_WEBSITE].add(_WEBSITE, _name_wordings(known_as, nouns))
        if len(site.workloads) == 1:
            phrases["service"].add(_WEBSITE, _name_wordings(site.workloads[0], nouns))
            phrases[_WEBSITE].add(_WEBSITE, [f"{site.workloads[0]} site", f"{site.workloads[0]} website"])


def _record_words(profile: Profile) -> Iterator[str]:
    """Yield "bookmark" and "bookmarks" for an action "saves a bookmark" whose write is read back."""
    for site in profile.web.values():
        for name, action in site.actions.items():
            if action.confirmed_by:
                noun = name.rpartition(" ")[2].removesuffix("(s)")
                yield from (noun, f"{noun}s")


def _counted_phrases(phrases: dict[str, ProfilePhrase], profiles: Sequence[Profile]) -> dict[str, ProfilePhrase]:
    """Return the phrases that state a number of pods, as in "one of the two checkout pods", where it is right."""
    counts: defaultdict[str, set[str]] = defaultdict(set)
    for profile in profiles:
        for name, workload in profile.workloads.items():
            counts[name].add(str(workload.replicas))
        for site in profile.web.values():
            counts[_WEBSITE].update(counts[site.workloads[0]] if len(site.workloads) == 1 else ["unclear"])
        for store in profile.stores.values():
            counts[member_of(store.noun)].add(str(store.replicas))
    in_words = {digits: word for word, digits in read_table("synonyms")["numbers"].items()}
    parts, servers, pairs = ProfilePhrase(), ProfilePhrase(), ProfilePhrase()
    for source, counted in ((_WEBSITE, parts), ("workload", parts), ("server", servers)):
        for tokens, meaning in phrases[source].wordings:
            for digits, word in in_words.items():
                if counts[meaning] == {digits}:
                    counted.wordings += [((digits, *tokens), meaning), ((word, *tokens), meaning)]
            if counted is parts and counts[meaning] == {"2"}:
                pairs.wordings.append((tokens, meaning))
    return {"counted part": parts, "counted server": servers, "pair": pairs}


def find_missing_store(tokens: Tokens, profiles: Sequence[Profile]) -> str:
    """Return a kind of store, such as "cache", that a step mentions and none of the profiles has, or ""."""
    names = {name for profile in profiles for name in profile.entries}
    for key in read_table("synonyms")["names"]:
        is_mentioned = key != _WEBSITE and not set(tokens).isdisjoint(_general_words(key, names))
        if is_mentioned and not any(profile.section(key) for profile in profiles):
            return str(key)
    return ""


def _store_wordings(profiles: Sequence[Profile], taken: set[str]) -> Iterator[tuple[str, str, list[str]]]:
    """Yield a store's noun, its name if the noun alone does not identify it, and what a step may call it."""
    stores_by_noun: dict[str, dict[tuple[str, str], None]] = {}  # ordered sets of a name and its technology
    for profile in profiles:
        for name, store in profile.stores.items():
            stores_by_noun.setdefault(store.noun, {})[name, profile.kind_of(name)] = None
    for noun, stores in stores_by_noun.items():
        yield noun, "", _general_words(noun, taken)
        nouns = _general_words(noun, set())
        for name, technology in stores:
            wordings = _name_wordings(name, [*nouns, member_of(noun), *_general_words(technology, set())])
            for product in _general_words(technology, taken):
                wordings += [product, *(f"{product} {word}" for word in nouns)]
            yield noun, "" if len(stores) == 1 or name == noun else name, wordings


def _general_words(key: str, taken: set[str]) -> list[str]:
    """Return the table's words for a noun or a technology, except those that a profile has taken as names."""
    taken = {name.lower() for name in taken}
    return [word for word in read_table("synonyms")["names"].get(key, [key]) if word not in taken]


def _name_wordings(name: str, nouns: Iterable[str] = ()) -> list[str]:
    """Return the ways to write a name: alone, in quotes, and before or after one of these nouns."""
    wordings = [name, f'"{name}"']
    for noun in nouns:
        wordings += [f"{name} {noun}", f'"{name}" {noun}', f"{noun} {name}", f'{noun} "{name}"']
    return wordings
