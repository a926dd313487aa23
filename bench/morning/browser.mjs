// SPDX-License-Identifier: MIT
// What a server sees of a browser: HTTP connections that stay open, WebSockets, and a TLS session that they share.
// Node's own HTTP client would take more processor time than the server that is measured.
import { createRequire } from "node:module";
import tls from "node:tls";
import { gunzipSync } from "node:zlib";

const WebSocket = createRequire(new URL("../../src/web/package.json", import.meta.url))("ws");

export const PORT = 9338;

// Browsers offer X25519. A machine's default may be P-384, which is three times as slow.
const secureContext = tls.createSecureContext({ ecdhCurve: "X25519" });

// Returns null until the response is complete.
function parse(bytes) {
  const start = bytes.indexOf("\r\n\r\n") + 4;
  if (start < 4) return null;
  const head = bytes.latin1Slice(0, start);
  const status = Number(head.slice(9, 12));
  const body = bytes.subarray(start);
  if (status !== 304 && body.length < Number(/^content-length: (\d+)/im.exec(head)?.[1] ?? 0)) return null;
  return { status, head, text: () => String(/^content-encoding: gzip/im.test(head) ? gunzipSync(body) : body) };
}

export class Browser {
  host;
  #localAddress;
  #session;
  #sockets = new Set();
  #idle = [];

  constructor(host, localAddress) {
    this.host = host;
    this.#localAddress = localAddress;
  }

  #connect() {
    const socket = tls.connect({ host: this.host, port: PORT, localAddress: this.#localAddress, secureContext,
      rejectUnauthorized: false, session: this.#session });
    this.#sockets.add(socket);
    return socket.setNoDelay()
      .on("session", (session) => (this.#session = session))
      .on("error", () => {}) // "close" follows
      .on("close", () => this.#sockets.delete(socket));
  }

  /** Sends a request such as "GET /". Resolves to { status, head, text() }, or to null if the connection fails. */
  async request(line, { token, headers = "", body = "" } = {}) {
    const text = `${line} HTTP/1.1\r\nHost: ${this.host}:${PORT}\r\nAccept-Encoding: gzip\r\n${headers}` +
      `${token ? `Authorization: Bearer ${token}\r\n` : ""}Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;
    const idle = this.#idle.pop();
    // If the server has just closed an idle connection, browsers try a new one.
    return (idle?.writable && await this.#exchange(idle, text)) || this.#exchange(this.#connect(), text);
  }

  #exchange(socket, text) {
    return new Promise((resolve) => {
      const pieces = [];
      const onClose = () => resolve(null);
      const onData = (piece) => {
        pieces.push(piece);
        const response = parse(pieces.length === 1 ? piece : Buffer.concat(pieces));
        if (response === null) return;
        this.#idle.push(socket.off("data", onData).off("close", onClose));
        resolve(response);
      };
      socket.on("data", onData).on("close", onClose).write(text);
    });
  }

  openSocket(protocols) {
    const options = { createConnection: () => this.#connect(), perMessageDeflate: false };
    return new WebSocket(`ws://${this.host}:${PORT}/`, protocols, options).on("error", () => {});
  }

  close() {
    this.#idle = [];
    for (const socket of this.#sockets) socket.removeAllListeners("close").destroy();
  }
}
