// SPDX-License-Identifier: MIT
// The production node in virtual time (stepped_node.c), and the network that leads to it.
import { execFileSync, spawn } from "node:child_process";
import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const TICK_MS = 500;
const ABNORMAL = 1006; // the close code of a connection that broke
const [CONNECTING, OPEN, CLOSED] = [0, 1, 3];
// The names of messages by their second byte, for the log.
const TYPES = [];
TYPES.push(..."- HELLO JOIN LEAVE DELTA PING SYNC ORPHANS PRESENCE - AUTH".split(" "));
TYPES.length = 65;
TYPES.push(..."HELLO JOINED DELTA ACK SYNC_POINT EPOCH ERROR PONG RESYNC MOVE PRESENCE RIGHTS".split(" "));

// Starts the program. Returns a function that sends it a line, blocks, and returns the lines of the answer. Named pipes
// make that possible; those of spawn() cannot block.
export function startProgram(path) {
  const folder = mkdtempSync(join(tmpdir(), "weft-sim-"));
  const [down, up] = ["down", "up"].map((name) => {
    execFileSync("mkfifo", [join(folder, name)]);
    const both = openSync(join(folder, name), "r+"); // so that opening one end does not wait for the other
    const ends = { read: openSync(join(folder, name), "r"), write: openSync(join(folder, name), "w") };
    closeSync(both);
    return ends;
  });
  rmSync(folder, { recursive: true });
  spawn(path, { stdio: [down.read, up.write, "inherit"] }).unref();
  closeSync(down.read);
  closeSync(up.write);
  const buffer = Buffer.alloc(65536);
  return (line) => {
    writeSync(down.write, `${line}\n`);
    let answer = "";
    while (!/(^|\n)done .*\n$/.test(answer)) {
      const size = readSync(up.read, buffer);
      if (size === 0) throw new Error("the node has crashed");
      answer += buffer.toString("latin1", 0, size);
    }
    return answer.trimEnd().split("\n");
  };
}

// One direction of a connection. Like TCP, it may be slow, but it keeps the order.
class Stream {
  #world;
  #lastMs = 0;
  stalledUntil = 0;
  broken = false; // nothing arrives any more, and nobody is told

  constructor(world) {
    this.#world = world;
  }

  carry(arrive) {
    const now = Date.now();
    this.#lastMs = Math.max(this.#lastMs, this.stalledUntil, now + this.#world.delay("network"));
    this.#world.after(this.#lastMs - now, () => this.broken || arrive());
  }
}

export class Node {
  #world;
  #call;
  #slots = 0;
  #committing = false;
  #turning = false;
  connections = new Map(); // by slot: { socket, up, down, page }
  downUntil = 0;
  stopped = false;

  constructor(world, call) {
    this.#world = world;
    this.#call = call;
    this.command(`start ${world.seed}`);
    this.#tick();
  }

  #tick() {
    if (this.stopped) return;
    this.command("tick");
    this.#world.after(TICK_MS, () => this.#tick());
  }

  /** See stepped_node.c. Returns the texts of the answer. */
  command(line) {
    const texts = [];
    for (const answer of this.#call(`${Date.now()} ${line}`)) {
      const [kind, first = "", second, third] = answer.split(" ");
      const connection = this.connections.get(Number(first));
      if (kind === "text") texts.push(Buffer.from(first, "hex").toString());
      else if (kind === "done") this.#schedule(Number(first), Number(second));
      else if (kind === "close") {
        connection.down.carry(() => connection.socket.closed(Number(second), third));
        this.#world.after(0, () => this.#forget(Number(first)));
      } else connection.down.carry(() => connection.socket.received(Uint8Array.from(Buffer.from(second, "hex"))));
    }
    return texts;
  }

  #schedule(batches, turnMs) {
    if (batches > 0 && !this.#committing) {
      this.#committing = true;
      this.#world.after(this.#world.delay("disk"), () => {
        this.#committing = false;
        this.command("commit");
      });
    }
    if (turnMs > 0 && !this.#turning) {
      this.#turning = true;
      this.#world.after(turnMs, () => {
        this.#turning = false;
        this.command("turn");
      });
    }
  }

  #forget(slot) {
    if (this.connections.delete(slot)) this.command(`close ${slot}`);
  }

  kill(downMs) {
    for (const { socket, down } of this.connections.values()) down.carry(() => socket.closed(ABNORMAL));
    this.connections.clear();
    this.command("kill");
    this.downUntil = Date.now() + downMs;
  }

  /** Returns a page's connections as { slot, up, down }. */
  connectionsOf(page) {
    return [...this.connections].map(([slot, each]) => ({ slot, ...each })).filter((each) => each.page === page);
  }

  /** Breaks a connection. What is under way is lost; the two ends notice at different times. */
  reset(slot) {
    const { socket, up, down } = this.connections.get(slot);
    up.broken = down.broken = true;
    this.#world.after(this.#world.delay("network"), () => socket.closed(ABNORMAL));
    this.#world.after(this.#world.delay("network"), () => this.#forget(slot));
  }

  /** Returns a WebSocket class for a page. */
  socketClass(page) {
    const world = this.#world;
    const node = this;
    return class {
      readyState = CONNECTING;
      #slot = node.#slots++;
      #up = new Stream(world);
      #down = new Stream(world);

      constructor() {
        this.#up.carry(() => {
          if (page.gone || Date.now() < Math.max(node.downUntil, page.device.offlineUntil))
            return this.closed(ABNORMAL);
          node.connections.set(this.#slot, { socket: this, up: this.#up, down: this.#down, page });
          node.command(`open ${this.#slot}`);
          return this.#down.carry(() => {
            if (this.readyState !== CONNECTING) return;
            this.readyState = OPEN;
            this.onopen?.({});
          });
        });
      }

      send(bytes) {
        if (page.gone || this.readyState !== OPEN) return;
        const frame = Buffer.from(bytes);
        world.log(`${page.name} sends ${TYPES[frame[1]]}`);
        this.#up.carry(() => {
          if (node.connections.has(this.#slot)) node.command(`frame ${this.#slot} ${frame.toString("hex")}`);
        });
      }

      close() {
        this.#up.carry(() => node.#forget(this.#slot));
        this.readyState = CLOSED;
      }

      received(bytes) {
        if (page.gone || this.readyState !== OPEN) return;
        world.log(`${page.name} receives ${TYPES[bytes[1]]}`);
        page.isReceiving = true;
        this.onmessage?.({ data: bytes.buffer });
        page.isReceiving = false;
      }

      closed(code, reason = "") {
        if (page.gone || this.readyState === CLOSED) return;
        world.log(`${page.name} loses its connection: ${code} ${reason}`);
        this.readyState = CLOSED;
        this.onclose?.({ code, reason });
      }
    };
  }
}
