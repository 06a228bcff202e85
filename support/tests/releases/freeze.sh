#!/bin/sh
# Makes the archives of this folder from the git history: a release's own files, and what record.py has it write.
# Needed only when a release is added: freeze.sh RELEASE. Run it with the environment of that release active.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
wanted=${1:?name the release}

freeze() {
    release=$1 && shift
    [ "$release" = "$wanted" ] || return 0
    cd "$(mktemp -d)"
    git -C "$here/../../.." archive "$release" | tar -x
    PYTHONPATH=$PWD:$PWD/support:$PWD/support/plugins/etcd PYTHONDONTWRITEBYTECODE=1 python "$here/record.py" >/dev/null
    # shellcheck disable=SC2068 # the patterns are expanded here
    tar -c --sort=name --owner=0 --group=0 known.json reports/runs reports/history.jsonl $@ | xz -9 >"$here/$release.tar.xz"
}

freeze c1a437c features/jewelry-shop 'support/profiles/*.yaml'
freeze 15a9604 features steps environment.py pyproject.toml support/tests/controls/features \
    'support/profiles/*.yaml' support/tests/profiles 'support/reference/setups/*/profile.yaml'
freeze 16cc32e4 features steps environment.py pyproject.toml support/tests/controls/features reports/latest/outcomes.json \
    support/plugins/etcd support/docs/extending.md support/holdfast/init/template 'support/holdfast_examples/*/binding' \
    'support/holdfast_examples/*/profile*' 'support/holdfast_examples/setups/*/profile.yaml'
freeze 92e8eda2 features steps environment.py pyproject.toml support/tests/controls/features reports/latest selections.json \
    support/plugins/etcd support/docs/extending.md support/holdfast/init/template 'support/holdfast_examples/*/binding' \
    'support/holdfast_examples/*/profile*' 'support/holdfast_examples/setups/*/profile.yaml' support/holdfast/plugin
# TEAM names a workspace with real runs, which test_data_of_a_team.py describes. It must be called `team`.
freeze c32943d3 features reports/latest 'support/holdfast_examples/*/profile*' \
    'support/holdfast_examples/setups/*/profile.yaml' "-C ${TEAM:-.}/.. team"
