# pc.ignore_sb only applies to an even split. Isolating one member of three also needs pc.ignore_quorum.
set -eu
for member in $MEMBERS; do
    MYSQL_PWD=$MARIADB_ROOT_PASSWORD mariadb -h "$member" -uroot -e "SET GLOBAL wsrep_provider_options = 'pc.ignore_sb=true;pc.ignore_quorum=true'"
done
