// SPDX-License-Identifier: MIT
// What tsc cannot see in the JavaScript of the pages: what the build adds, and the types of the elements in their HTML.

declare module "*.svg" {
  const source: string;
  export default source;
}

/** bundle.mjs fills these in. MODULES: the URLs of what the page and each kind of editor import. */
declare const CORE_URL: string;
declare const MODULES: { main: string[]; list: string[]; rich: string[]; plain: string[]; others: string[] };

/** The elements that are more than an HTMLElement, by their ids. */
type ElementsById = Record<"deletion_do" | "gone_back" | "gone_start" | "history" | "menu_history", HTMLButtonElement> &
  Record<"copies_card" | "deletion" | "me_card" | "menu_card" | "naming" | "people_card", HTMLDialogElement> &
  Record<"saved_card" | "sharing", HTMLDialogElement> &
  Record<"import_files" | "me_name" | "naming_name" | "offline" | "title_field" | "wanted", HTMLInputElement> &
  Record<"headline_field", HTMLTextAreaElement> &
  Record<"share_for", HTMLSelectElement> &
  Record<"home", HTMLAnchorElement>;

/** What the service worker uses. TypeScript's library for workers cannot be loaded together with that for pages. */
declare const BUILD: string;
declare const FILES: string[];
interface Window {
  skipWaiting(): Promise<void>;
  clients: { claim(): Promise<void> };
}
interface WorkerEvent extends Event {
  waitUntil(work: Promise<unknown>): void;
}
interface WindowEventMap {
  install: WorkerEvent;
  activate: WorkerEvent;
  fetch: WorkerEvent & { request: Request; respondWith(response: Promise<Response>): void };
}
