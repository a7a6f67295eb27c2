#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
#
# Tests electd with Prometheus, HAProxy, nginx, Chromium and databases from Debian's packages. The servers are
# unpacked, not installed, and run with their own files, on loopback or in network namespaces.
#
#   Tests/Interop/run.sh [-k NAME] [-m MARKER] [OPTION OF PYTEST...]
set -euo pipefail
cd "$(dirname "$0")/../.."

export ELECTD_PROGRAMS=${ELECTD_PROGRAMS:-$PWD/.build/release}
export ELECTD_HTTP=${ELECTD_HTTP:-$PWD/HTTP/.build/release/electd-http}
export SERVERS=$PWD/.build-outside

unpack() { # PROGRAM PACKAGE...: unpacks the packages, if the program is missing
    local program=$1
    shift
    ls "$SERVERS"/usr/$program >/dev/null 2>&1 && return
    mkdir -p "$SERVERS/packages"
    echo "outside: unpacking $*"
    (
        cd "$SERVERS/packages"
        apt-get download -qq "$@" 2>/dev/null || { apt-get update -qq && apt-get download -qq "$@"; }
        for package in *.deb; do dpkg-deb -x "$package" "$SERVERS"; done
    ) >/dev/null
    rm -r "$SERVERS/packages"
}

need_libraries_of() { # PACKAGE: installs the libraries that it depends on, whose names differ between releases
    apt-cache depends "$1" | sed -n 's/^ *Depends: \(lib.*\)/\1/p' | xargs Packaging/need.sh
}

wanted() { # BEGINNING...: whether a case with such a name will run
    local case
    for case in "$@"; do
        [[ $cases == *"::$case"* ]] && return
    done
    return 1
}

pytest=(Tests/Harness/pytest.sh interop Tests/Interop --ignore=Tests/Interop/Clients)
cases=$("${pytest[@]}" "$@" --collect-only --verbosity=-1) || { echo "$cases"; exit 1; }
# The fences, which CI runs alone, do without this large package.
if grep :: <<<"$cases" | grep -v /fencing.py:: >/dev/null; then
    unpack bin/prometheus prometheus
fi
if wanted haproxy_; then
    Packaging/need.sh liblua5.3-0 libopentracing-c-wrapper0 libpcre2-posix3 libssl3
    unpack sbin/haproxy haproxy
fi
if wanted the_page_ every_answer_is_true; then
    Packaging/need.sh chromium chromium-driver gcc iproute2 nftables openssl util-linux
    unpack sbin/nginx nginx
fi
if wanted a_late_reply_ every_answer_is_true; then
    Packaging/need.sh golang-go nodejs npm
fi
if wanted a_textfile_; then
    unpack bin/prometheus-node-exporter prometheus-node-exporter
fi
if wanted sql_fence_ a_store_refuses_late_writes; then
    Packaging/need.sh iproute2 libicu-dev libldap-dev libpq5 libxslt1.1 python3-psycopg2 python3-pymysql util-linux
    major=$(apt-cache depends postgresql | sed -n 's/.*Depends: postgresql-\([0-9][0-9]*\)$/\1/p')
    unpack "lib/postgresql/*/bin/initdb" "postgresql-$major" "postgresql-client-$major"
    need_libraries_of mariadb-server-core
    unpack sbin/mariadbd mariadb-server-core
    Packaging/need.sh python3-sqlalchemy
    need_libraries_of pgbouncer
    unpack sbin/pgbouncer pgbouncer
fi
if wanted redis_fence_; then
    Packaging/need.sh iproute2
    need_libraries_of redis-tools
    unpack bin/redis-server redis-server redis-tools
fi
exec "${pytest[@]}" -vs "$@"
