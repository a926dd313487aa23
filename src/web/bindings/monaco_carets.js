// SPDX-License-Identifier: MIT
// Draws other people's selections and carets in a Monaco editor. Carets are widgets, which Monaco positions. Selections
// are text decorations, whose colors need CSS rules.
import { positionAfter } from "./batch.js";
import { Caret, styles } from "./remote_caret.js";
import { CaretSheet } from "./caret_styles.js";

/** @import * as Monaco from "monaco-editor" */
/** @import { Person } from "./remote_caret.js" */

const NEAR = 6; // px beside a caret that count as pointing at it
const TOP_LINE = 1; // has no room above it

// The shadow root or the document that contains an element, or that will.
function rootOf(element) {
  const root = element.getRootNode();
  return root.nodeType === Node.DOCUMENT_FRAGMENT_NODE && root.host ? root : element.ownerDocument;
}

let count = 0; // numbers the ids in this page

class CaretWidget extends Caret {
  /** @type {typeof Monaco} */
  monaco;
  /** @type {Monaco.editor.ICodeEditor} */
  editor;
  id = `weft.caret.${count++}`;
  /** @type {Monaco.IPosition | null} */
  position = null;

  /**
   * @param {typeof Monaco} monaco
   * @param {Monaco.editor.ICodeEditor} editor
   */
  constructor(monaco, editor) {
    super();
    this.monaco = monaco;
    this.editor = editor;
    this.element.setAttribute("aria-hidden", "true");
    editor.addContentWidget(this);
  }

  getId() {
    return this.id;
  }

  getDomNode() {
    return this.element;
  }

  getPosition() {
    const { EXACT } = this.monaco.editor.ContentWidgetPositionPreference;
    return this.position && { position: this.position, preference: [EXACT] };
  }

  showAt(who, position) {
    this.show(who);
    this.element.style.height = `${this.editor.getOption(this.monaco.editor.EditorOption.lineHeight)}px`;
    if (position.lineNumber === this.position?.lineNumber && position.column === this.position?.column) return;
    this.position = position;
    this.element.classList.toggle("weft-top", position.lineNumber === TOP_LINE);
    this.editor.layoutContentWidget(this);
  }

  pointAt(x, y) {
    const { left, top, bottom } = this.element.getBoundingClientRect();
    this.point(Math.abs(x - left) <= NEAR && y >= top && y <= bottom);
  }

  remove() {
    this.editor.removeContentWidget(this);
    super.remove();
  }
}

export class Carets {
  /** @type {typeof Monaco} */
  monaco;
  /** @type {Monaco.editor.ICodeEditor} */
  editor;
  /** @type {Map<string, CaretWidget>} */
  carets = new Map();
  /** @type {CaretSheet} */
  sheet;
  /** @type {Monaco.editor.IEditorDecorationsCollection} */
  selections;
  /** @type {Monaco.IDisposable[]} */
  listening;

  /**
   * @param {typeof Monaco} monaco
   * @param {Monaco.editor.ICodeEditor} editor
   */
  constructor(monaco, editor) {
    this.monaco = monaco;
    this.editor = editor;
    this.sheet = new CaretSheet(rootOf(editor.getDomNode()), styles);
    this.selections = editor.createDecorationsCollection();
    const point = (x, y) => this.carets.forEach((caret) => caret.pointAt(x, y));
    this.listening = [
      editor.onMouseMove(({ event }) => point(event.browserEvent.clientX, event.browserEvent.clientY)),
      editor.onMouseLeave(() => point(-Infinity, -Infinity)),
    ];
  }

  /** Maps the carets through an edit. Call draw() afterwards. */
  follow(batch) {
    for (const caret of this.carets.values()) {
      const { head } = caret;
      const wrote = batch.some(({ index, deleted }) => index <= head && head <= index + deleted);
      caret.follow(positionAfter(batch, head, true), wrote);
    }
  }

  /**
   * @param {Person[]} others
   * @param {(offset: number) => Monaco.IPosition} position
   */
  draw(others, position) {
    const there = new Set(others.map(({ id }) => id));
    for (const [id, caret] of this.carets) {
      if (there.has(id)) continue;
      caret.remove();
      this.carets.delete(id);
    }
    for (const who of others) {
      const caret = this.carets.get(who.id) ?? new CaretWidget(this.monaco, this.editor);
      this.carets.set(who.id, caret);
      caret.showAt(who, position(who.head));
    }
    const selected = others.filter(({ anchor, head }) => anchor !== head);
    if (selected.length === 0 && this.selections.length === 0) return;
    const classes = this.sheet.classesFor(selected.map(({ color }) => color));
    this.selections.set(
      selected.map(({ anchor, head }, number) => {
        const [from, to] = [Math.min(anchor, head), Math.max(anchor, head)].map(position);
        return {
          range: this.monaco.Range.fromPositions(from, to),
          options: { className: `weft-selection ${classes[number]}` },
        };
      }),
    );
  }

  destroy() {
    this.listening.forEach((listener) => listener.dispose());
    this.carets.forEach((caret) => caret.remove());
    this.selections.clear();
    this.sheet.remove();
  }
}
