#!/bin/sh
# Makes the archives of this folder from the git history. Needed only when a release is added.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
cd "$here/../../.."

git archive 15a9604 features steps environment.py pyproject.toml README.md support/README.md \
    support/profiles/README.md 'support/profiles/*.yaml' support/tests/profiles 'support/reference/*/profile.yaml' \
    support/tests/controls/features | xz -9 >"$here/15a9604.tar.xz"
