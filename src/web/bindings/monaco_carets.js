// SPDX-License-Identifier: MIT
// Draws other people's selections and carets in a Monaco editor. Carets are widgets, which Monaco positions. Selections
// are text decorations, whose colors need CSS rules. The rules are built through the DOM, never from other people's
// text, so a strict Content-Security-Policy allows them.
import { positionAfter } from "./batch.js";
import { Caret, paint, styles } from "./caret.js";

const NEAR = 6; // px beside a caret that count as pointing at it
const TOP_LINE = 1; // has no room above it

const dashed = (name) => name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
const rules = (of) =>
  Object.entries(of).map(([selector, style]) =>
    selector.startsWith("@")
      ? `${selector} { ${rules(style).join(" ")} }`
      : `${selector} { ${Object.entries(style)
          .map(([name, value]) => `${dashed(name)}: ${value}`)
          .join("; ")} }`,
  );

// Creates a style sheet for the document or shadow root that contains an element.
function sheetFor(element) {
  const root = element.getRootNode();
  const there = root.adoptedStyleSheets ? root : document;
  try {
    const sheet = new CSSStyleSheet();
    there.adoptedStyleSheets = [...there.adoptedStyleSheets, sheet];
    return [sheet, () => (there.adoptedStyleSheets = there.adoptedStyleSheets.filter((each) => each !== sheet))];
  } catch {
    // Safari before 16.4
    const style = (root.host ? root : document.head).appendChild(document.createElement("style"));
    return [style.sheet, () => style.remove()];
  }
}

let count = 0; // numbers the ids in this page

class CaretWidget extends Caret {
  constructor(monaco, editor) {
    super();
    Object.assign(this, { monaco, editor, id: `weft.caret.${count++}`, position: null });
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

  show(who, position) {
    super.show(who);
    this.element.style.height = `${this.editor.getOption(this.monaco.editor.EditorOption.lineHeight)}px`;
    if (position.lineNumber === this.position?.lineNumber && position.column === this.position.column) return;
    this.position = position;
    this.element.classList.toggle("weft-top", position.lineNumber === TOP_LINE);
    this.editor.layoutContentWidget(this);
  }

  point(x, y) {
    const { left, top, bottom } = this.element.getBoundingClientRect();
    super.point(Math.abs(x - left) <= NEAR && y >= top && y <= bottom);
  }

  remove() {
    this.editor.removeContentWidget(this);
    super.remove();
  }
}

export class Carets {
  constructor(monaco, editor) {
    Object.assign(this, { monaco, editor, carets: new Map(), name: `weft-selection-${count++}` });
    [this.sheet, this.removeSheet] = sheetFor(editor.getDomNode());
    for (const rule of rules(styles)) this.sheet.insertRule(rule, this.sheet.cssRules.length);
    this.fixed = this.sheet.cssRules.length;
    this.selections = editor.createDecorationsCollection();
    const point = (x, y) => this.carets.forEach((caret) => caret.point(x, y));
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

  /** others: [{ id, name, color, anchor, head }]. position(offset): converts to a Monaco position. */
  draw(others, position) {
    const there = new Set(others.map(({ id }) => id));
    for (const [id, caret] of this.carets) {
      if (there.has(id)) continue;
      caret.remove();
      this.carets.delete(id);
    }
    for (const who of others) {
      if (!this.carets.has(who.id)) this.carets.set(who.id, new CaretWidget(this.monaco, this.editor));
      this.carets.get(who.id).show(who, position(who.head));
    }
    const selected = others.filter(({ anchor, head }) => anchor !== head);
    if (selected.length === 0 && this.selections.length === 0) return;
    this.selections.set(
      selected.map(({ color, anchor, head }, number) => {
        const [from, to] = [Math.min(anchor, head), Math.max(anchor, head)].map(position);
        return {
          range: this.monaco.Range.fromPositions(from, to),
          options: { className: `weft-selection ${this.classOf(number, color)}` },
        };
      }),
    );
  }

  // Returns the class for a numbered selection, and sets the color in its rule.
  classOf(number, color) {
    const name = `${this.name}-${number}`;
    const { sheet } = this;
    const at = this.fixed + number;
    if (at === sheet.cssRules.length) sheet.insertRule(`.${name} {}`, at);
    paint(sheet.cssRules[at], color);
    return name;
  }

  destroy() {
    this.listening.forEach((listener) => listener.dispose());
    this.carets.forEach((caret) => caret.remove());
    this.selections.clear();
    this.removeSheet();
  }
}
