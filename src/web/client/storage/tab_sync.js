// SPDX-License-Identifier: MIT
// Tabs of one browser that have the same document open. Each has a replica, an agent and a connection of its own, and
// sends its edits to the others, so that they stay up to date with each other without a network.
//
//     { kind: "hello", from, epoch, version }           from a new tab
//     { kind: "here", to, epoch, version, delta, own }  the answer of each other tab, with what the new one lacks
//     { kind: "delta", epoch, delta, own }              each edit, unless no other tab is known
//     { kind: "acked", epoch, agent, end }              a node has an agent's edits below a seq; all tabs save that
//     { kind: "over", epoch }                           everything saved of an epoch is now a recovery copy
//
// own: the sender's edits that no node is known to have, as in saved rows. Like those rows, each message says to which
// cluster its document belongs.

export class Tabs {
  /** @type {string} */
  #self;
  #of;
  #alone = true;
  /** @type {BroadcastChannel} */
  #channel;

  /**
   * @param {string} scope
   * @param {string} name of the document
   * @param {string} self this tab's id
   * @param {() => { cluster?: string, at: string, epoch: Uint8Array | null }} of identifies the document
   * @param {(message: object) => void} receive gets other tabs' messages
   */
  constructor(scope, name, self, of, receive, Channel = globalThis.BroadcastChannel) {
    this.#self = String(self);
    this.#of = of;
    this.#channel = new Channel(`weft ${scope} ${name}`);
    this.#channel.onmessage = ({ data }) => {
      this.#alone = false;
      if (data.kind !== "here" || data.to === this.#self) receive(data);
    };
    this.#channel.unref?.(); // does not keep a node process alive
  }

  #post(message) {
    this.#channel.postMessage({ ...this.#of(), ...message });
  }

  hello(version) {
    this.#post({ kind: "hello", from: this.#self, version });
  }

  respond({ from, version }, doc, own) {
    this.#post({ kind: "here", to: from, version: doc.version(), delta: doc.deltaSince(version), own });
  }

  send(delta, own) {
    if (!this.#alone && delta.length > 0) this.#post({ kind: "delta", delta, own });
  }

  acked(agent, end) {
    if (!this.#alone) this.#post({ kind: "acked", agent, end });
  }

  over({ epoch, clusters: [cluster] }) {
    this.#post({ kind: "over", epoch, cluster });
  }

  close() {
    this.#channel.close();
  }
}
