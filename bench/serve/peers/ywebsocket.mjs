// SPDX-License-Identifier: MIT
// The server for y-websocket: ywebsocket.mjs PORT.
import "./listen_backlog.mjs";

process.env.HOST = "127.0.0.1";
process.env.PORT = process.argv[2];
await import("./node_modules/@y/websocket-server/src/server.js");
