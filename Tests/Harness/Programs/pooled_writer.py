# SPDX-License-Identifier: Apache-2.0
"""Repeats one transaction in several threads, through SQLAlchemy's default pool, until the fence refuses it.

The argument is a JSON object with the database's `url`, the `setup` of each connection, the statements of the
`work`, that of the `fence`, the `epoch`, and the number of `threads`.
"""

import json
import sys
import threading
import time
from typing import Any

import sqlalchemy

task = json.loads(sys.argv[1])
engine = sqlalchemy.create_engine(task["url"])


@sqlalchemy.event.listens_for(engine, "connect")
def set_up(connection: Any, _: Any) -> None:
    for statement in task["setup"]:
        connection.cursor().execute(statement)


def commit(*statements: str) -> None:
    """Runs the statements and then the fence, and repeats the whole transaction after an error."""
    while True:
        try:
            with engine.begin() as connection:
                for statement in [*statements, task["fence"]]:
                    result = connection.execute(sqlalchemy.text(statement), {"epoch": task["epoch"]})
                    if result.rowcount == 0:
                        sys.exit("a newer leader has passed the fence")
                    if result.returns_rows:
                        time.sleep(0.05)  # time to think, so that a case can catch it before its first write
                time.sleep(0.01)  # a slow network, so that the other threads queue up behind the fence
            return
        except sqlalchemy.exc.DBAPIError as error:
            print(error.orig, file=sys.stderr)


def write() -> None:
    while True:
        commit(*task["work"])


commit()
for _ in range(task["threads"]):
    threading.Thread(target=write).start()
