// SPDX-License-Identifier: MIT
// The people in resharding.py: npm clients that insert and delete unique tokens until standard input ends.
//
//   node resharding_clients.mjs CLIENT_JS URL KEY SEED_TEXT DOCUMENT...
//
// Visitors open a document, edit it, and leave as soon as they have their ack, so that nobody could send the edit
// again. Residents keep one document open throughout. Each event is printed as a line of JSON.
import WebSocket from "../../src/web/node_modules/ws/wrapper.mjs";

const [clientPath, url, key, seedText, ...names] = process.argv.slice(2);
const { connect } = await import(clientPath);
const VISITORS = 6, RESIDENTS = 4;

let stopping = false;
process.stdin.on("end", () => (stopping = true)).resume();

const report = (event, document, details) => console.log(JSON.stringify({ event, document, ...details }));
const pick = (list) => list[Math.floor(Math.random() * list.length)];
// The pace of a person, in real time.
const pause = () => new Promise((wake) => setTimeout(wake, 50 + Math.random() * 250));

// Each person has sockets of their own, because `user` differs.
async function open(person, name) {
  const doc = connect(url, name, { WebSocket, token: key, user: person, storage: false });
  doc.on("epoch", ({ reason }) => report("fault", name, { what: `${person} got epoch: ${reason}` }));
  doc.on("error", (error) => error.permanent && report("fault", name, { what: `${person} got ${error.message}` }));
  doc.on("synced", () => {
    if (doc.synced && names.includes(name) && !doc.text.toString().includes(seedText))
      report("fault", name, { what: `${person} is synced without the old text` });
  });
  await doc.ready;
  return doc;
}

let serial = 0;
const acked = new Set();

// Inserts a token between two others, or deletes one that was acked, and waits for the ack.
async function edit(doc, name) {
  const matches = [...doc.text.toString().matchAll(/<\d+>/g)];
  const victim = Math.random() < 0.3 && pick(matches.filter(([token]) => acked.has(token)));
  const token = victim ? victim[0] : `<${serial++}>`;
  const beganMs = Date.now();
  if (victim) {
    acked.delete(token);
    report("deleting", name, { token });
    doc.text.delete(victim.index, token.length);
  } else {
    doc.text.insert(pick(matches)?.index ?? 0, token);
  }
  await doc.flush();
  if (!victim) acked.add(token);
  report(victim ? "deleted" : "inserted", name, { token, beganMs, waitedMs: Date.now() - beganMs });
}

async function visit(person) {
  for (let count = 0; !stopping; count++) {
    const isNew = Math.random() < 0.25;
    const name = isNew ? `new/${person}-${count}` : pick(names);
    const doc = await open(person, name);
    while (!isNew && doc.text.length === 0) await pause();
    await edit(doc, name);
    await doc.destroy();
    await pause();
  }
}

async function reside(person, name) {
  const doc = await open(person, name);
  while (!stopping) {
    await edit(doc, name);
    await pause();
  }
  await doc.destroy();
}

await Promise.all([
  ...Array.from({ length: VISITORS }, (_, index) => visit(`visitor-${index}`)),
  ...Array.from({ length: RESIDENTS }, (_, index) => reside(`resident-${index}`, names[index])),
]);
