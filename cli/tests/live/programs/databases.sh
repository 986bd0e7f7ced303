# Start a database on the port $1, in the folder of the test, and stop it.
start_postgres() {
    bin=$(ls -d /usr/lib/postgresql/*/bin | sort -V | tail -n 1)
    [ "$(id -u)" != 0 ] || as="runuser -u nobody --"
    chmod 777 . && $as "$bin/initdb" -D data -U shop -A trust --no-sync --no-locale &&
        $as "$bin/pg_ctl" -D data -l data/log -w -o "-p $1 -h 127.0.0.1 -k '' -F" start
}
stop_postgres() { $as "$bin/pg_ctl" -s -D data -m immediate stop; }

# The user ann may use only the database shop.
start_mariadb() {
    options="--no-defaults --datadir=$PWD/data --user=$(id -un) --innodb-log-file-size=8M"
    # Since 11.6, this is on by default, and MariaDB's REPEATABLE READ then differs from MySQL's.
    options="$options --loose-innodb-snapshot-isolation=OFF"
    # At its start, a server deletes the temporary tables in this folder, also those of other servers.
    options="$options --tmpdir=$PWD"
    mariadb-install-db $options --skip-test-db --auth-root-authentication-method=normal || return
    # The zone is that of Berlin, whose clocks change.
    TZ=CET-1CEST,M3.5.0,M10.5.0/3 /usr/sbin/mariadbd $options --socket="$PWD/data/socket" --bind-address=127.0.0.1 --port="$1" &
    server=$!
    account="CREATE DATABASE shop; GRANT ALL ON shop.* TO ann@localhost IDENTIFIED BY 'open-sesame'"
    until mariadb --no-defaults -uroot -S data/socket -e "$account"; do kill -0 $server && sleep 0.1 || return; done
}
stop_mariadb() { kill -9 $server; }
