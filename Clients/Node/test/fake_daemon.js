// SPDX-License-Identifier: Apache-2.0
"use strict";

const fs = require("node:fs");
const net = require("node:net");
const { status } = require("../../readers.json");

const REPLIES = {
  leader: { parameters: { status } },
  unknown: { parameters: { status: { ...status, leader: null } } },
  busy: { error: "io.electd.Busy" },
  denied: { error: "io.electd.PermissionDenied" },
};

/** Takes one step of the script for each call, and repeats the last one. Returns the path of its socket. */
function fakeDaemon(t, ...script) {
  const directory = fs.mkdtempSync("/var/tmp/electd-");
  const server = net.createServer((client) => {
    const step = script.length > 1 ? script.shift() : script[0];
    client.on("error", () => {}); // the caller may have given up
    client.once("data", () => {
      if (step === "close") client.end();
      else if (step !== "hang") client.end(JSON.stringify(REPLIES[step]) + "\0");
    });
  });
  t.after(() => {
    server.close();
    fs.rmSync(directory, { recursive: true });
  });
  return server.listen(`${directory}/electd.sock`).address();
}

module.exports = { fakeDaemon };
