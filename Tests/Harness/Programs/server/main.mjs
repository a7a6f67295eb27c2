// SPDX-License-Identifier: Apache-2.0
// main.go in Node.
import { createServer } from "node:http";
import { getView } from "electd";

createServer(async (_, response) => {
  const view = await getView({ wait: 1000 }).catch(() => null);
  response.end(view?.leader?.host ?? "unknown");
}).listen({ fd: 0 });
