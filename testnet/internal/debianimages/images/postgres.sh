#!/bin/sh
# Creates a database, starts PostgreSQL, and sends it one query.
set -eu
[ "$(id -un)" = postgres ] || exec setpriv --reuid postgres --regid postgres --clear-groups "$0"
export PATH="/usr/lib/postgresql/15/bin:$PATH" PGDATA=/var/lib/postgresql/data PGHOST=/tmp LC_ALL=C.UTF-8
initdb --auth trust >&2
pg_ctl start -o "-k $PGHOST -c listen_addresses=" >&2
trap 'pg_ctl stop >&2' EXIT
psql -Atc "select 'ready'"
