# SPDX-License-Identifier: Apache-2.0
"""Drives Chromium through WebDriver."""

import base64
import contextlib
import http.client
import json
import pathlib

from harness.interop.servers import ask, free_port, running
from harness.waiting import eventually


class Browser:
    """Headless Chromium."""

    def __init__(self, port):
        self.port = port
        arguments = ["--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage"]
        # Without a GPU, the moving bar would keep a processor busy.
        arguments.append("--force-prefers-reduced-motion")
        arguments.append("--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1")
        options = {"goog:chromeOptions": {"args": arguments, "binary": "/usr/bin/chromium"}}
        options["acceptInsecureCerts"] = True
        self._path = ""
        session = self._call("session", capabilities={"alwaysMatch": options})
        self._path = f"/{session['sessionId']}"

    def _call(self, verb, method="POST", **parameters):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)
        path = "/session" + self._path + ("" if verb == "session" else f"/{verb}")
        connection.request(method, path, json.dumps(parameters) if method == "POST" else None)
        value = json.loads(connection.getresponse().read())["value"]
        connection.close()
        assert not (isinstance(value, dict) and value.get("error")), f"{verb}: {value}"
        return value

    def open(self, url):
        self._call("url", url=url)

    def run(self, script):
        """Runs a script, and returns its result."""
        return self._call("execute/sync", script=script, args=[])

    def text(self, selector):
        return self.run(f"return document.querySelector('{selector}')?.textContent")

    def command(self, name, **parameters):
        """A command of the DevTools protocol."""
        return self._call("goog/cdp/execute", cmd=name, params=parameters)

    def show(self, width, is_dark=False):
        """Sets the width and the colour scheme. The height is that of the whole page."""
        size = {"width": width, "deviceScaleFactor": 1, "mobile": width < 600}
        for height in (800, None):
            height = height or self.run("return document.documentElement.scrollHeight")
            self.command("Emulation.setDeviceMetricsOverride", height=height, **size)
        scheme = {"name": "prefers-color-scheme", "value": "dark" if is_dark else "light"}
        self.command("Emulation.setEmulatedMedia", features=[scheme])

    def picture(self, path):
        data = self.command("Page.captureScreenshot")["data"]
        pathlib.Path(path).write_bytes(base64.b64decode(data))

    def close(self):
        self._call("session", "DELETE")


@contextlib.contextmanager
def chromium(site):
    port = free_port()
    with running("chromedriver", f"--port={port}", log=site.cluster.directory / "driver.log"):
        eventually("chromedriver", lambda: ask(port, "/status"))
        one = Browser(port)
        try:
            yield one
        finally:
            one.close()
