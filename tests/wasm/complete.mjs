// SPDX-License-Identifier: MIT
// The full API of weft_core_full.wasm: core.js, plus the parts that the client doesn't need.
import { check, Core, Document, position } from "../../src/web/core/core.js";
import { authors, blameAt, diff, people, restore, textAt } from "../../src/web/core/history.js";

export { CoreError } from "../../src/web/core/core.js";

const ORDER = ["equal", "before", "after", "concurrent"];

class CompleteDocument extends Document {
  textAt = (version) => textAt(this, version);
  diff = (before, after) => diff(this, before, after);
  blameAt = (version) => blameAt(this, version);
  people = () => people(this);
  restore = (version) => restore(this, version);

  epoch() {
    return this.bytes("doc_epoch");
  }

  // Makes the text equal to another by editing what differs. Returns patches.
  replace(text) {
    check(
      this.core.withText(text, (at, size) => this.exports.doc_replace_text(this.handle, at, size)),
      "replace",
    );
    return this.core.patches();
  }

  // Inserts the initial text. Doing this twice, on any replicas, counts as one edit.
  initial(text) {
    check(
      this.core.withText(text, (at, size) => this.exports.doc_insert_initial(this.handle, at, size)),
      "initial",
    );
  }

  read(index, length) {
    check(this.exports.doc_read(this.handle, position(index), position(length)), "read");
    return this.core.text(0);
  }

  idAt(index) {
    check(this.exports.doc_id_at(this.handle, position(index)), "id");
    return { agent: this.core.number(0), seq: this.core.number(1) };
  }

  // { index, visible }
  indexOf({ agent, seq }) {
    check(this.exports.doc_index_of(this.handle, agent, seq), "index");
    return { index: Number(this.core.number(0)), visible: this.core.number(1) !== 0n };
  }

  stats() {
    this.exports.doc_stats(this.handle);
    const names = ["elements", "tombstones", "atoms", "runs", "spans", "agents", "parked", "memory"];
    return Object.fromEntries(names.map((name, index) => [name, Number(this.core.number(index))]));
  }

  // A hash of all of an agent's operations, and the seq up to which it goes.
  chain(agent) {
    const chain = this.bytes("doc_chain", agent);
    return { chain, next: this.core.number(0) };
  }

  // Who wrote [index, index + length) of the text.
  blame(index, length) {
    check(this.exports.doc_blame(this.handle, position(index), position(length)), "blame");
    return authors(this);
  }
}

class CompleteCore extends Core {
  document() {
    return new CompleteDocument(this, this.handle());
  }

  // How one version vector relates to another: equal, before, after or concurrent.
  compare(a, b) {
    check(
      this.with([a, b], (at, lengths) => this.exports.version_compare(at[0], lengths[0], lengths[1])),
      "compare",
    );
    return ORDER[Number(this.number(0))];
  }

  // The smallest version vector that covers both.
  merge(a, b) {
    check(
      this.with([a, b], (at, lengths) => this.exports.version_merge(at[0], lengths[0], lengths[1])),
      "merge",
    );
    return this.part(0);
  }
}

export { CompleteCore as Core };
