"""MySQL without a server: profile keys, privileges, and password encryption."""

from __future__ import annotations

from typing import Any

import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from pymysql import _auth

from holdfast.stores.mysql import queries, rules
from holdfast.stores.mysql.member import MysqlMember
from holdfast.stores.mysql.section import MysqlSection

ENTRY = {"statefulset": "db", "service": "db", "replicas": 3, "account": {"secret": "db/password"}}


@pytest.mark.parametrize(
    ("keys", "leader", "failover"),
    [
        ({}, True, False),
        ({"failover_by": "an operator"}, True, True),
        ({"galera": True}, False, True),
        ({"galera": True, "replicas": 1}, True, False),
    ],
)
def test_the_topology_determines_has_leader_and_failover(keys: dict[str, Any], leader: bool, failover: bool) -> None:
    entry = MysqlSection.model_validate(ENTRY | keys)
    assert (entry.has_leader, bool(entry.failover)) == (leader, failover)


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"galera": True, "failover_by": "an operator"}, "only one of `galera` and `failover_by`"),
        ({"failover_by": "an operator", "replicas": 1}, "needs a replica"),
        ({"service": ""}, "set `service`"),
        ({"account": {"secret": "db/password", "database": "my shop"}}, "account.database"),
    ],
)
def test_an_entry_that_cannot_work_is_refused(keys: dict[str, Any], message: str) -> None:
    with pytest.raises(ValueError, match=message):
        MysqlSection.model_validate(ENTRY | keys)


@pytest.mark.parametrize(
    ("grants", "lacking", "overrides"),
    [
        (["GRANT ALL PRIVILEGES ON `my\\_shop`.*"], [], []),
        (["GRANT ALL PRIVILEGES ON `my%`.*"], [], []),
        (["GRANT ALL PRIVILEGES ON `my`.*", "GRANT DROP ON `my_shop`.`carts`"], ["CREATE", "DROP"], []),
        (["GRANT CREATE VIEW, DROP ON *.*"], ["CREATE"], []),
        (["GRANT CREATE, DROP ON *.*", "REVOKE DROP ON `my_shop`.* FROM `app`@`%`"], ["DROP"], []),
        (
            ["GRANT CREATE, DROP, SUPER ON *.*", "GRANT BACKUP_ADMIN,CONNECTION_ADMIN ON *.*"],
            [],
            ["CONNECTION_ADMIN", "SUPER"],
        ),
    ],
)
def test_privileges_are_read_from_the_grants(grants: list[str], lacking: list[str], overrides: list[str]) -> None:
    member = MysqlMember("db-0", {}, grants, True, [], [])
    assert (member.missing_privileges("my_shop", ["CREATE", "DROP"]), member.read_only_bypass_privileges) == (
        lacking,
        overrides,
    )


def test_members_with_the_same_setting_are_one_finding() -> None:
    flush = "innodb_flush_log_at_trx_commit"
    members = [MysqlMember(f"db-{number}", {flush: value}, [], True, [], []) for number, value in enumerate("0201")]
    findings = rules.merge_members(
        finding for member in members for finding in rules.detect_unflushed(member, "DB-104")
    )
    assert [finding.line.partition(": ")[2] for finding in findings] == [
        f"db-0, db-2 have {flush} = 0 (DB-104) [mysql-commits-not-flushed]",
        f"db-1 has {flush} = 2 (DB-104) [mysql-commits-not-flushed]",
    ]


def test_a_primary_without_a_majority_is_not_online() -> None:
    group = [{"state": "ONLINE", "own": 1}, {"state": "UNREACHABLE", "own": 0}]
    members = [
        MysqlMember("db-0", {}, [], True, [], [*group, {"state": state, "own": 0}])
        for state in ("ONLINE", "UNREACHABLE")
    ]
    assert [member.group_state for member in members] == ["ONLINE", "without a majority"]


@pytest.mark.parametrize("password", [b"x", "ein längeres Passwort als das Salz".encode()], ids=["short", "long"])
def test_a_password_is_encrypted_as_openssl_would(password: bytes) -> None:
    key, salt = rsa.generate_private_key(65537, 1024), bytes(range(1, 21))
    sent = queries._encrypt_password(
        password, salt, key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
    )
    oaep = padding.OAEP(padding.MGF1(hashes.SHA1()), hashes.SHA1(), None)
    assert key.decrypt(sent, oaep) == _auth._xor_password(password + b"\0", salt)
