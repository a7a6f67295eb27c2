# SPDX-License-Identifier: Apache-2.0
"""One connection to a database through its usual driver, as a process that a case can freeze, kill or cut off.

    sql_client.py postgresql|pgbouncer|mariadb|sqlite ADDRESS

Each line of the input is a statement as a JSON string, and is answered with one line of JSON. The driver begins no
transaction by itself, so the database gets exactly the statements of the input.
"""

import json
import sqlite3
import sys


class UnfinishedRows:
    """The data of a `COPY`. It answers once rows have been sent, and ends with the next line of the input."""

    def __init__(self):
        self._has_begun = False

    def read(self, _size):
        if not self._has_begun:
            self._has_begun = True
            return "0\n" * 10_000
        print(json.dumps({"count": 0, "rows": []}), flush=True)
        sys.stdin.readline()
        return ""


def connect(kind, address):
    if kind in ("postgresql", "pgbouncer"):
        import psycopg2

        port = 6432 if kind == "pgbouncer" else 5432
        connection = psycopg2.connect(host=address, port=port, user="job", dbname="postgres")
        connection.autocommit = True
        return connection
    if kind == "mariadb":
        import pymysql

        return pymysql.connect(host=address, database="job", autocommit=True)
    return sqlite3.connect(address, isolation_level=None, timeout=60)


def main():
    cursor = connect(*sys.argv[1:]).cursor()
    for statement in map(json.loads, sys.stdin):
        try:
            if statement.startswith("COPY"):
                cursor.copy_expert(statement, UnfinishedRows())
            else:
                cursor.execute(statement)
            answer = {"count": cursor.rowcount, "rows": cursor.fetchall() if cursor.description else []}
        except Exception as error:  # each driver has its own class
            answer = {"error": repr(error)}
        print(json.dumps(answer), flush=True)


main()
