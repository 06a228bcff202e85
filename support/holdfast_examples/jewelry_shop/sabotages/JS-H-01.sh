# Switches over until the member $1 is the primary, because only the synchronous replica may take over each time.
# Then waits until both replicas are streaming.
set -uo pipefail

# Counts the members in Patroni's list whose column $1 (role or state) has the value $2. $3 limits this to one member.
count() { patronictl list --format tsv | awk -F '\t' -v column="$1" -v word="$2" -v who="${3:-}" \
  '$column == word && (!who || $2 == who) { found++ } END { print found + 0 }'; }

until [[ $(count 4 Leader "$1") == 1 ]]; do
  [[ $(count 4 "Sync Standby") == 0 ]] || patronictl switchover --force
done
until [[ $(count 5 streaming) == 2 ]]; do sleep 1; done # seconds between checks
