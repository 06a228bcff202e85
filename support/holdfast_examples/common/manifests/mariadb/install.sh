#!/bin/bash
# Atomically creates the data directory $1, with the accounts and a sample table, unless it already exists.
set -euo pipefail
data=$1
[ ! -d "$data/mysql" ] || exit 0
rm -rf "$data" "$data.new"
mariadb-install-db --no-defaults --datadir="$data.new" --skip-test-db --skip-name-resolve --innodb-log-file-size=16M >/dev/null
mariadbd --no-defaults --datadir="$data.new" --bootstrap --innodb-log-file-size=16M <<SQL
FLUSH PRIVILEGES;
DELETE FROM mysql.global_priv WHERE user <> 'mariadb.sys';
FLUSH PRIVILEGES;
CREATE USER root@'%' IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';
GRANT ALL ON *.* TO root@'%' WITH GRANT OPTION;
CREATE DATABASE $MARIADB_DATABASE;
CREATE USER $MARIADB_USER@'%' IDENTIFIED BY '$MARIADB_PASSWORD';
GRANT ALL ON $MARIADB_DATABASE.* TO $MARIADB_USER@'%';
USE $MARIADB_DATABASE;
CREATE TABLE orders (number INT PRIMARY KEY, item TEXT NOT NULL) SELECT seq AS number, CONCAT('order ', seq) AS item FROM seq_1_to_1000;
SQL
mv "$data.new" "$data"
