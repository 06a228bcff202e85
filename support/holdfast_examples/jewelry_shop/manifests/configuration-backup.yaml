# pgBackRest's settings for the database pods and the repository host, which authenticate each other by certificate.
apiVersion: v1
kind: ConfigMap
metadata:
  name: pgbackrest-config
data:
  member.conf: |
    [global]
    repo1-host=pgbackrest
    repo1-host-type=tls
    repo1-host-ca-file=/etc/tls/authority/ca.crt
    repo1-host-cert-file=/etc/tls/member/tls.crt
    repo1-host-key-file=/etc/tls/member/tls.key
    tls-server-address=*
    tls-server-ca-file=/etc/tls/authority/ca.crt
    tls-server-cert-file=/etc/tls/member/tls.crt
    tls-server-key-file=/etc/tls/member/tls.key
    tls-server-auth=repository=shop
    compress-type=lz4
    lock-path=/run/postgresql/pgbackrest
    log-level-file=off
    [global:archive-push]
    # PostgreSQL tries three times to archive when it shuts down. An unreachable repository must not delay that.
    io-timeout=2
    # Unarchived WAL must not fill the volume. Beyond this size it is dropped, and keep.sh then makes a new backup.
    archive-push-queue-max=512MiB
    [shop]
    pg1-path=/var/lib/postgresql/data/pgroot
    pg1-socket-path=/run/postgresql
  repository.conf: |
    [global]
    repo1-path=/var/lib/pgbackrest
    repo1-retention-full=2
    repo1-bundle=y
    tls-server-address=*
    tls-server-ca-file=/etc/tls/authority/ca.crt
    tls-server-cert-file=/etc/tls/server/tls.crt
    tls-server-key-file=/etc/tls/server/tls.key
    compress-type=lz4
    start-fast=y
    lock-path=/run/pgbackrest
    log-level-file=off
    [global:stanza-create]
    io-timeout=2
    [shop]
    pg1-host=pgbackrest-source
    pg1-host-type=tls
    pg1-host-ca-file=/etc/tls/authority/ca.crt
    pg1-host-cert-file=/etc/tls/client/tls.crt
    pg1-host-key-file=/etc/tls/client/tls.key
    pg1-path=/var/lib/postgresql/data/pgroot
    pg1-socket-path=/run/postgresql
  keep.sh: |
    # Receives WAL, and makes a full backup at startup, every six hours, and whenever the WAL archive has a gap.
    repository=${REPOSITORY:-/var/lib/pgbackrest}
    latest=$repository/backup/shop/latest

    # If a primary is lost with its volume, so is its unarchived WAL. No restore can get past that gap.
    has_gap() {
      local last number
      last=$(sed -n 's/^backup-archive-stop="\(.*\)"/\1/p' "$latest/backup.manifest")
      last=$((0x${last:8:8} * 1024 + 0x${last:16:8})) # 1024 segments of 4 MB share the middle of their names
      for number in $(find "$repository/archive" -name '*.lz4' -printf '%f\n' | cut -c 9-24 | sort -u); do
        number=$((0x${number:0:8} * 1024 + 0x${number:8:8}))
        ((number > last + 1)) && return 0
        ((number > last)) && last=$number
      done
      return 1
    }

    pgbackrest server --tls-server-auth=pgbackrest-source=shop &
    while kill -0 $!; do
      if [[ ! -e $latest || $(find "$latest" -mmin +360) ]] || has_gap; then
        pgbackrest --stanza=shop stanza-create && pgbackrest --stanza=shop --type=full backup
      fi
      if [[ -e $latest ]]; then sleep 60; else sleep 1; fi # seconds between checks
    done
