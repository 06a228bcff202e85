# Removes the first WAL segment of the latest backup. pgBackRest still reports that backup as valid.
set -eu
cd /var/lib/pgbackrest
first=$(sed -n 's/^backup-archive-start="\(.*\)"/\1/p' backup/shop/latest/backup.manifest)
rm archive/shop/*/*/"$first"-*
