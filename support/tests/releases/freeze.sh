#!/bin/sh
# Adds the archive of a release: its features and profiles, and the data that record.py has it store.
# Usage: freeze.sh COMMIT, with the environment of that commit active.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
release=${1:?name the commit}

cd "$(mktemp -d)"
git -C "$here/../../.." archive "$release" | tar -x
PYTHONPATH=$PWD:$PWD/support:$PWD/support/plugins/etcd PYTHONDONTWRITEBYTECODE=1 \
    python support/tests/releases/record.py >/dev/null
tar -c --sort=name --owner=0 --group=0 known.json reports/runs reports/latest reports/history.jsonl features \
    support/holdfast_examples/*/profile* support/holdfast_examples/setups/*/profile.yaml | xz -9 >"$here/$release.tar.xz"
