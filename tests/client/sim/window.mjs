// SPDX-License-Identifier: MIT
// What the client takes from a browser's window. Import this before the client, which adds its listeners at once.
export const windowEvents = new EventTarget();
globalThis.addEventListener = windowEvents.addEventListener.bind(windowEvents);
globalThis.DecompressionStream = undefined; // it works on other threads, in real time
globalThis.fetch = async () => ({ status: 200 });
