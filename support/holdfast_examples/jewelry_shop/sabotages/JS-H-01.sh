# Hands the leader's role on until the member $1 has it: only the synchronous follower may take over. Then all must follow.
set -uo pipefail

# How many members have this word in a column (role or state) of Patroni's own list; only $3, if it is given.
count() { patronictl list --format tsv | awk -F '\t' -v column="$1" -v word="$2" -v who="${3:-}" \
  '$column == word && (!who || $2 == who) { found++ } END { print found + 0 }'; }

until [[ $(count 4 Leader "$1") == 1 ]]; do
  [[ $(count 4 "Sync Standby") == 0 ]] || patronictl switchover --force
done
until [[ $(count 5 streaming) == 2 ]]; do sleep 1; done # seconds between two looks
