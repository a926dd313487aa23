// SPDX-License-Identifier: MIT
// Writes marks: it adds a note wherever the text does not have the marks that the editor shows.
import { canonicalJson } from "../../core/canonical_json.js";
import { isEmpty, markOf } from "./fit_schema.js";

// FNV-1a, 32 bits.
function hashOf(text) {
  let hash = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(text)) hash = Math.imul(hash ^ byte, 0x01000193);
  return (hash >>> 0).toString(16).padStart(8, "0");
}

/** The key under which a mark is stored. Marks of one type that may overlap need different keys. */
export const markKey = (mark) =>
  mark.type.excludes(mark.type) ? mark.type.name : `${mark.type.name}/${hashOf(canonicalJson(markValue(mark)))}`;

/** The value that is stored for a mark. Attributes that are null by default and now are left out. */
export const markValue = ({ type, attrs }) =>
  Object.fromEntries(
    Object.entries(attrs).filter(
      ([name, value]) => value !== undefined && (value !== null || (type.attrs[name].default ?? null) !== null),
    ),
  );

// What turns stored marks into wanted ones: [{ key, type, mark }], without `mark` to remove one. Marks that the schema
// doesn't know stay.
function changesOf(schema, stored, wanted) {
  const changes = [];
  const have = [];
  for (const [key, value] of Object.entries(stored)) {
    const mark = markOf(schema, key, value);
    if (mark?.isInSet(wanted)) have.push(mark);
    else if (mark && !wanted.some((other) => markKey(other) === key))
      changes.push({ key, type: mark.type, mark: null });
  }
  for (const mark of wanted) if (!mark.isInSet(have)) changes.push({ key: markKey(mark), type: mark.type, mark });
  return changes;
}

/**
 * Gives spans of the text their marks, in an edit of its own.
 *
 * @param spans [{ from, to, marks }] in the editor's order. `marks` is null for a "\n", which any mark may cross.
 * @param typed whether the spans are one typed key. Its marks always grow, or each further key would need a note.
 * @returns the stored stretches that were read last; null if any marks had to be written
 */
export function writeMarks(notes, schema, spans, typed) {
  const runs = [];
  const open = new Map();
  let stretches = [];
  let next = 0; // the first stretch that has not ended
  let unread = 0; // the first span that the stretches don't cover
  for (let i = 0; i < spans.length; i++) {
    const span = spans[i];
    if (span.marks === null) {
      if (open.size > 0) for (const run of open.values()) if (run.reach === span.from) run.reach = span.to;
      continue;
    }
    if (i >= unread) {
      // Adjacent spans are read at once.
      for (unread = i + 1; unread < spans.length && spans[unread].from === spans[unread - 1].to;) unread++;
      stretches = notes.marks(span.from, spans[unread - 1].to);
      next = 0;
    }

    while (next < stretches.length && stretches[next].end <= span.from) next++;
    for (let j = next; j < stretches.length && stretches[j].start < span.to; j++) {
      const { marks } = stretches[j];
      if (span.marks.length === 0 && isEmpty(marks)) continue;
      const start = Math.max(span.from, stretches[j].start);
      const end = Math.min(span.to, stretches[j].end);
      for (const change of changesOf(schema, marks, span.marks)) {
        let run = open.get(change.key);
        if (run?.reach !== start || (run.mark && change.mark ? !run.mark.eq(change.mark) : run.mark !== change.mark))
          open.set(change.key, (run = runs[runs.push({ ...change, from: start, to: end }) - 1]));
        run.to = run.reach = end;
      }
    }
  }
  if (runs.length === 0) return stretches;
  notes.edit(() => {
    for (const { key, type, mark, from, to } of runs) {
      const tight = type.spec.inclusive === false;
      notes.mark(
        key,
        mark ? markValue(mark) : undefined,
        from,
        tight && !mark ? "after" : "before",
        to,
        tight && mark && !typed ? "after" : "before",
      );
    }
  });
  return null;
}
