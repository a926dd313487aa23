// SPDX-License-Identifier: MIT
// Tells people that somebody restored an earlier version, because text that they wrote since then disappears. The
// person who restored it can undo that.
import { notice, unnotice } from "./notices.js";
import { personOf } from "./people.js";

const TOLD_MS = 10000; // how long others are told; people who open the document later never saw the newer text

export class Restored {
  // doc: of the client. openHistory(): shows what is gone.
  constructor(doc, openHistory) {
    Object.assign(this, { doc, openHistory, timer: 0, known: new Set() });
    this.listening = [
      doc.on("presence", (others) => this.tellOfOthers(others)),
      // Undo takes back the last thing that was done here, which is no longer what that notice speaks of.
      doc.on("change", ({ origin }) => origin !== "remote" && unnotice("restored")),
    ];
  }

  close() {
    clearTimeout(this.timer);
    for (const stop of this.listening) stop();
  }

  tellOfOthers(others) {
    const found = others.find(({ id, restored }) => restored && !this.known.has(`${id} ${restored.at}`));
    if (found === undefined) return;
    const { id, restored: { at, when } } = found;
    this.known.add(`${id} ${at}`);
    const who = personOf(found).name, what = String(when).slice(0, 100);
    notice("gone_back", `${who} restored the version from ${what}. Later changes are still in the history.`, {
      actions: { "Open history": (close) => {
        close();
        this.openHistory();
      } },
    });
  }

  /** One did it oneself. when: of the text, in words. changed: whether it was another one than that of now. */
  tell(when, changed) {
    const undo = (close) => {
      this.doc.undo.undo();
      close();
    };
    notice("restored", `Restored the version from ${when}.`, { actions: changed ? { Undo: undo } : {} });
    if (!changed) return;
    this.doc.presence.set({ restored: { at: Date.now(), when } });
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.doc.presence.set({ restored: undefined }), TOLD_MS);
  }
}
