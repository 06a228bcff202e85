#!/bin/bash
# Starts one member. The first member also creates the sample queues, once.
set -euo pipefail

export HOME=/tmp RABBITMQ_LOG_BASE=/tmp RABBITMQ_PID_FILE=/tmp/rabbitmq.pid ERL_CRASH_DUMP_SECONDS=0
export RABBITMQ_USE_LONGNAME=true RABBITMQ_NODENAME="rabbit@$HOSTNAME.rabbitmq-headless.rabbitmq.svc.cluster.local"
# Use one scheduler without busy waiting. Cap the port table, which otherwise grows with the open files limit.
export RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="+S 1:1 +SDcpu 1:1 +sbwt none +sbwtdcpu none +sbwtdio none" ERL_MAX_PORTS=8192
rm -f "$HOME/.erlang.cookie"
(umask 077 && printf %s "$COOKIE" > "$HOME/.erlang.cookie")

prepared=/var/lib/rabbitmq/prepared
[[ $HOSTNAME == *-0 ]] || touch $prepared
[[ -e $prepared ]] || (until python3 /etc/rabbitmq/prepare.py; do sleep 2; done && touch $prepared) &

until getent hosts "${RABBITMQ_NODENAME#*@}" > /dev/null; do sleep 0.5; done
exec rabbitmq-server
