// SPDX-License-Identifier: MIT
// Does one job with the client, for bench/sweep.py: sweep_client.mjs PACKAGE URL DOCUMENT JOB. PACKAGE is the folder of
// weft-client. Every job first opens the document, and waits until it has everything that the node has.
import process from "node:process";
import { setImmediate } from "node:timers/promises";
import { pathToFileURL } from "node:url";

const KEYSTROKES = 200;
const [folder, url, name, job] = process.argv.slice(2);
const { connect } = await import(pathToFileURL(`${folder}/client.js`).href);
const doc = connect(url, name);

/** @type {Record<string, () => unknown>} */
const JOBS = {
  open: () => doc.text.toString(),
  async type() {
    for (let typed = 0; typed < KEYSTROKES; typed++) {
      doc.text.insert(doc.text.length >> 1, "x");
      await setImmediate();
    }
    await doc.flush();
  },
  moments: () => doc.history.moments(),
  diff: () => doc.history.diff("half"),
  blame: () => doc.history.blame(),
};

doc.on("error", (/** @type {Error} */ error) => {
  throw error;
});
await doc.ready;
if (!doc.synced) await new Promise((done) => doc.on("synced", done));
await JOBS[job]();
await doc.destroy();
