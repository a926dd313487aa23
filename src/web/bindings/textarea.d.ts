// SPDX-License-Identifier: MIT
import type { WeftDocument } from "weft-client";

/** Keeps a textarea or input in sync with a document. Returns a function that unbinds them. */
export function bindTextarea(area: HTMLTextAreaElement | HTMLInputElement, doc: WeftDocument): () => void;
