// SPDX-License-Identifier: MIT
// Adds the documents of further links to a list. A request has one credential, so each link takes a request of its own.
// See docs/decisions/search.md#links.
import { compareNames, Lister } from "../../client/list.js";
import { entered, furtherPasses, isHolderSignedIn, isOwn, reaches, sharedLinksTo } from "../account/access_passes.js";
import { signedIn } from "../account/login.js";
import { fetchAny, isRefusal } from "../shell/cluster_nodes.js";
import { remembered } from "../shell/dom.js";
import { unsentNames } from "../shell/open_documents.js";
import { ownNode } from "../shell/page_url.js";

/** @import { List } from "../../client/list.js" */
/** @typedef {Partial<List> & { status?: number }} Answer a list, or the status of a failure; empty if there is none */

const LINKS_MAX = 50; // besides the first credential
const PARALLEL = 4; // a browser has six connections to a node, and the rest of the page needs some
const POLL_MS = 30000;
const PATIENCE_MS = 500; // before the rows that have arrived are shown without waiting for the others

/** @type {Map<string, Lister>} by pass; each remembers the shards */
const listers = new Map();
/** @type {{ key?: string, at: number, unsent: string[], answers: Answer[] }} what the links said last time */
let last = { at: 0, unsent: [], answers: [] };
let rounds = 0;

/** @type {(asked: Promise<List>) => Promise<Answer>} */
export const settle = (asked) => asked.catch(({ status }) => ({ status }));

/** Whether a node has said what a credential may view. If its link has ended, that is nothing. */
export const isAnswered = (/** @type {Answer} */ answer) => Boolean(answer.documents) || isRefusal(answer);

/** @type {(link: import("../account/access_passes.js").Pass, query: object) => Promise<Answer>} */
export function askLink({ pass, can = {} }, query) {
  const lister = listers.get(pass) ?? new Lister({ url: ownNode(), get: (path, url) => fetchAny(path, url, pass) });
  listers.set(pass, lister);
  const [pattern, another] = Object.keys(can);
  const prefix = another ? undefined : pattern?.replace(/\*$/, ""); // or each link would list all public documents
  return settle(lister.list({ prefix, ...query }));
}

/** Marks a row if the user has its document only by further shared links. Guests have only links, and see no remark. */
export function markSource(/** @type {import("./fetch_documents.js").Row} */ row) {
  const isFromLink = !isOwn(row) && (row.listedFor === null || sharedLinksTo(row.name).length > 0); // even if expired
  return { ...row, isFromLink, remark: isFromLink && isHolderSignedIn() ? "From a shared link" : "" };
}

/** Whether the user has removed a document from their list, and nothing has brought it back. */
export const isRemoved = (row) =>
  remembered("removed_names", []).some((name) => name === row.name) && !sharedLinksTo(row.name).length && !isOwn(row);

const bestFirst = (a, b) =>
  (b.score ?? 0) - (a.score ?? 0) || (b.changed_ms ?? 0) - (a.changed_ms ?? 0) || compareNames(a.name, b.name);

// The first answer that has a document supplies its row.
function merge(/** @type {Answer[]} */ answers, others = []) {
  const [own, ...links] = answers.map(({ documents = [] }) => documents);
  const rows = [...own, ...links.flat().map((row) => ({ ...row, listedFor: null })), ...others].reverse();
  const documents = [...new Map(rows.map((row) => [row.name, row])).values()].sort(bestFirst);
  const { incomplete = answers.every(isAnswered) ? null : "links", missing } =
    answers.find((each) => each.incomplete) ?? {};
  return { documents, more: answers.some(({ more }) => more), incomplete, missing, hasOwn: isAnswered(answers[0]) };
}

/**
 * Resolves to the list of the first credential, with the rows of the further links. A later call cuts this one short.
 * @param {Promise<List>} asked with the first credential
 * @param {object} query
 * @param {object} options
 * @param {boolean} options.isPoll the links' last answers will do, if they are recent
 * @param {() => { name: string }[]} options.standIns rows to show for a link until it answers
 * @param {(list: ReturnType<typeof merge>) => void} options.onPart gets what there is so far, if links are slow
 * @returns {Promise<List | (ReturnType<typeof merge> & { hasOlderLinks: boolean })>}
 */
export async function withFurtherLinks(asked, query, { isPoll, standIns, onPart }) {
  const round = ++rounds;
  /** @type {Answer} */
  let own = {};
  const settled = settle(asked).then((answer) => (own = answer));
  await entered;
  if (furtherPasses().length === 0) return asked;

  // A guest's first link is one of many. But links are no substitute for the documents of someone who is signed in.
  const late = new Promise((done) => setTimeout(done, PATIENCE_MS));
  await (isPoll || isHolderSignedIn() ? settled : Promise.race([settled, late]));
  if (isHolderSignedIn() && (!isAnswered(own) || (signedIn() && own.status === 401))) return asked;

  const all = furtherPasses(Boolean(own.documents));
  const links = all.slice(0, LINKS_MAX);
  const keyOf = () => JSON.stringify([query, links, isAnswered(own), Boolean(own.documents), own.incomplete]);
  const hasSent = last.unsent.some((name) => !unsentNames().includes(name)); // the last answers lack those edits
  const isRecent = isPoll && !hasSent && last.key === keyOf() && Math.abs(Date.now() - last.at) < POLL_MS;
  const now = isRecent ? last : { at: Date.now(), unsent: unsentNames(), answers: links.map(() => ({})) };
  const answers = () => /** @type {Answer[]} */ ([own, ...now.answers]);

  let next = isRecent ? links.length : 0;
  let isDone = false;
  const isAwaited = ({ name }) => !isAnswered(now.answers[links.findIndex((link) => reaches(link, name))] ?? own);
  const showPart = async () => {
    await late;
    if (!isDone && answers().some(isAnswered)) onPart(merge(answers(), standIns().filter(isAwaited)));
  };
  const work = async () => {
    while (round === rounds && next < links.length) {
      const index = next++;
      now.answers[index] = await askLink(links[index], query);
      if (!answers().some(isAnswered)) return; // no node responds
      showPart();
    }
  };
  await Promise.all([settled.then(() => void showPart()), ...Array.from({ length: PARALLEL }, work)]);
  isDone = true;
  // Each poll brings the first credential's rows again. A copy here would outlast their deletion.
  const names = new Set(own.documents?.map(({ name }) => name));
  const withoutOwn = (answer) => ({ ...answer, documents: answer.documents?.filter(({ name }) => !names.has(name)) });
  if (round === rounds) last = { ...now, answers: now.answers.map(withoutOwn), key: keyOf() };

  const hasList = answers().some(({ documents }) => documents);
  if (!hasList && (!isAnswered(own) || answers().every(isAnswered))) return asked; // offline, or all links have ended
  return {
    ...merge(answers(), isAnswered(own) ? [] : standIns().filter(isAwaited)),
    hasOlderLinks: all.length > links.length,
  };
}
