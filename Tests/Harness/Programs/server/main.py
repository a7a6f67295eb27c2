# SPDX-License-Identifier: Apache-2.0
"""A WSGI application that answers with the leader's host, except for /health. `recipe` is the guide's example."""

from recipe import current_view


def application(request, start_response):
    text = "ok"
    if request["PATH_INFO"] != "/health":
        view = current_view()
        text = view.leader.host if view else "unknown"
    start_response("200 OK", [])
    return [text.encode()]
