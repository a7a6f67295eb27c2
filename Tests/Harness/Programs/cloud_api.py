# SPDX-License-Identifier: Apache-2.0
"""A mock of a cloud's API for one address: `cloud_api.py ADDRESS DIRECTORY`.

GET names the host that has the address, and PUT moves it, even if the caller has gone by then. Files in the
directory steer the mock: a request of HOST waits while `slow-HOST` exists, and `busy` refuses all with 429.
`owners` lists the hosts that got the address, and `calls` has a line for each call.
"""

import contextlib
import http.server
import pathlib
import sys
import time

directory = pathlib.Path(sys.argv[2])


def append(name, line):
    with open(directory / name, "a") as file:
        print(line, file=file)


class Api(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.admits("GET"):
            self.answer(200, (directory / "owners").read_text().split()[-1])

    def do_PUT(self):
        host = self.rfile.read(int(self.headers["Content-Length"])).decode()
        if self.admits(f"PUT {host}"):
            while (directory / f"slow-{host}").exists():
                time.sleep(0.05)
            append("owners", host)
            self.answer(200)

    def admits(self, call):
        is_busy = (directory / "busy").exists()
        append("calls", "refused" if is_busy else call)
        if is_busy:
            self.answer(429)
        return not is_busy

    def answer(self, code, text=""):
        with contextlib.suppress(OSError):
            self.send_response(code)
            self.end_headers()
            self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


server = http.server.ThreadingHTTPServer((sys.argv[1], 8080), Api)
append("owners", "none")
append("calls", "")
server.serve_forever()
