#!/usr/bin/env bash
# Runs as root in the VM of `.ci/vm`. It creates a cluster of one node, tests a website, and removes the
# cluster again.
set -euo pipefail

fail() {
    echo "$1" >&2
    exit 1
}

require_kept() { # PROFILE PROMISE...
    local profile=$1 tags
    shift
    tags=$(printf ' or @%s' "$@")
    holdfast test --nodes 1 --no-report --profile "$profile" --tags "${tags# or }"
    for promise in "$@"; do
        grep -q "^holdfast_promise_verdict{.*promise=\"$promise\",verdict=\"kept\"} 1" reports/latest/metrics.prom ||
            fail "$promise does not have the verdict 'kept'."
    done
}

save_logs() {
    journalctl --no-pager > /results/journal.log
    cp -r ~/.local/share/holdfast/nodes/holdfast-1/log/{holdfast,pods} /results 2> /dev/null || true
    cp -r reports/runs /results 2> /dev/null || true
}
trap save_logs EXIT

[ "$(< /proc/1/comm)" = systemd ] || fail "PID 1 is not systemd."
[ "$(stat -fc %T /sys/fs/cgroup)" = cgroup2fs ] || fail "/sys/fs/cgroup is not cgroup v2."
echo "Linux $(uname -r), $(systemctl --version | awk 'NR == 1'), cgroup v2"

# The cluster must outlive the unit that has created it, such as a CI job. When a unit ends, systemd kills all
# processes in its cgroup. The pipe to cat keeps systemd-run from treating the serial port as a terminal.
systemd-run --quiet --wait --pipe --same-dir --uid root --setenv PATH --setenv HOLDFAST_PLATFORM --setenv HOLDFAST_CACHE \
    holdfast up --nodes 1 --with notes < /dev/null 2>&1 | cat
# Package upgrades reload systemd, which resets cgroup settings. The cluster must survive that too.
systemctl daemon-reload
holdfast kubectl get --raw /readyz > /dev/null || fail "The cluster did not survive its unit or the reload."

# Debian loads the conntrack module only on demand, so the node must load it before it sets the timeouts.
syn_timeout=$(nsenter --target "$(pgrep --oldest tini)" --net sysctl -n net.netfilter.nf_conntrack_tcp_timeout_syn_sent)
[ "$syn_timeout" = 5 ] || fail "The node has not set its conntrack timeouts."

# The smoke test, a pod that is starved of CPU, and a pod that runs out of memory.
require_kept notes WB-101 WB-119 WB-120

# The database crashes. Kinto rejects some writes that overlap, and on these slow cores so many do that the result
# would be inconclusive. holdfast's advice for that case is a lower rate.
{ cat support/holdfast_examples/setups/notes/profile.yaml; echo 'most_per_second: 10'; } > /run/gentle.yaml
require_kept /run/gentle.yaml WB-111

save_logs
holdfast down
[ ! -e /sys/fs/cgroup/holdfast ] || fail "holdfast down has left the nodes' cgroup behind."
[ -z "$(losetup --all)" ] || fail "holdfast down has left a loop device behind."
echo "All promises were kept."
