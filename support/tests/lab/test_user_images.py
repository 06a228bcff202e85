"""`holdfast load` refuses what it cannot import, and says what to do."""

import tarfile

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode
from holdfast_lab.embedded import host


@pytest.mark.parametrize(
    ("mode", "member", "code", "words"),
    [
        (None, "", ExitCode.USAGE, "cannot be read: No such file"),
        ("w", "etc/passwd", ExitCode.USAGE, "is not an uncompressed image archive"),
        ("w:gz", "manifest.json", ExitCode.USAGE, "do not compress it"),
        ("w", "./manifest.json", ExitCode.NO_PLATFORM, "Start it with `holdfast up`"),
    ],
)
def test_what_cannot_be_loaded_is_refused(mode, member, code, words, tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("HOLDFAST_STATE", str(tmp_path))
    monkeypatch.setattr(host, "require_root", lambda: None)
    if mode:
        with tarfile.open(tmp_path / "site.tar", mode) as made:
            made.addfile(tarfile.TarInfo(member))
    assert cli.main(["load", str(tmp_path / "site.tar")]) == code
    assert words in capsys.readouterr().err
