// SPDX-License-Identifier: MIT
// Fits a document's tree to a ProseMirror schema. It never writes, so whatever cannot be shown stays in the document.
//
//     missing content                    is filled in
//     an unknown or misplaced box        is left out, and its content is shown
//     an unknown line                    is shown as a paragraph
//     an unknown embed                   is shown as its character
//     an embed that is a block here      is shown between the parts of its line
//     blocks beside the only top box     are shown in it
//     unknown marks and attributes       are not shown
//     attributes that cannot be drawn    have their defaults
//     a missing id                       is made up, if the editor needs ids
//     a repeated id                      gets a number, if the editor needs ids
//
// The result is a shadow of the editor's document. Unchanged sources keep their shadows.
import { Fragment, Mark, MarkType } from "prosemirror-model";
import { sameHead, sameTail } from "./diff.js";
import { EMBED, END_TYPE, isEmbed, NO_VALUES } from "./doc_tree.js";

/** @import { Node, NodeType, Schema } from "prosemirror-model" */
/** @import { RichNode } from "../../client/index.js" */
/** @import { Source } from "./doc_tree.js" */

/**
 * @typedef {object} Shadow
 * @property {Node} node
 * @property {Source | null} source null for a filler
 * @property {Shadow[] | null} children null for a textblock
 * @property {Shadow | null} parent
 * @property {NodeType | null} within the type of parent in which it can be used again as it is
 * @property {{ id: string, of: string } | null} alias the id that it was last shown with, in place of a repeated one
 */

const INLINE_DEPTH_MAX = 16; // WEFT_RICH_INLINE_DEPTH_MAX
const REFITTED_MAX = 64; // if more children of a box change, fitting all of them costs little more

/** Whether an object has no keys. */
export const isEmpty = (values) => Object.keys(values).length === 0;

// Few schemas validate their attributes, and an exception while drawing would break the editor of every reader.
function canDraw(type, attrs) {
  try {
    Object.values(attrs).join(); // as the DOM converts them
    if (type instanceof MarkType) type.spec.toDOM?.(type.create(attrs), true);
    else if (!type.spec.tableRole) type.spec.toDOM?.(type.createAndFill(attrs) ?? type.create(attrs));
    return true;
  } catch {
    return false;
  }
}

/** @type {WeakMap<NodeType | MarkType, string[]>} */
const namesByType = new WeakMap();

/** The names of a type's attributes. They are cached, because engines are slow to list objects without a prototype. */
export function attrNames(type) {
  let names = namesByType.get(type);
  if (names === undefined) namesByType.set(type, (names = Object.keys(type.attrs)));
  return names;
}

// Throws if the type refuses its own defaults.
function hasOnlyDefaults(type, values) {
  const { attrs, defaultAttrs } = type;
  const names = attrNames(type);
  for (let i = 0; i < names.length; i++) {
    const name = names[i];
    if (values !== null && Object.hasOwn(values, name) && values[name] !== defaultAttrs[name]) return false;
    attrs[name].validate?.(defaultAttrs[name]);
  }
  return true;
}

// Nodes share their default attributes only if they are created without any. That saves memory and comparing.
const createNode = (type, attrs, content, marks) =>
  type.create(attrs === type.defaultAttrs ? null : attrs, content, marks);

/** The attributes that a node type or mark type takes from stored values; null if it refuses them. */
export function attrsOf(type, values) {
  let attrs;
  let isUnusual = false;
  try {
    if (type.defaultAttrs && hasOnlyDefaults(type, values)) return type.defaultAttrs;
    attrs = Object.create(null);
    for (const [name, attr] of Object.entries(type.attrs)) {
      const stored = values !== null && Object.hasOwn(values, name);
      const fallback = attr.hasDefault ? attr.default : null; // null is not stored
      const value = (attrs[name] = stored ? values[name] : fallback);
      attr.validate?.(value);
      if (stored && value !== null)
        isUnusual ||= typeof value === "object" || typeof value !== typeof (attr.default ?? "");
    }
  } catch {
    return null;
  }
  return isUnusual && !canDraw(type, attrs) ? attrsOf(type, NO_VALUES) : attrs;
}

/**
 * The mark for a stored key and value; null if the schema has none.
 * @param {Schema} schema
 * @param {string} key
 * @param {unknown} value
 */
export function markOf(schema, key, value) {
  const type = schema.marks[key] ?? schema.marks[key.slice(0, key.lastIndexOf("/"))];
  const attrs = type && attrsOf(type, value);
  return attrs ? type.create(attrs) : null;
}

// Marks are added in the order of their names and values, so all editors agree on which exclude others or come first.
function marksOf(parent, stored) {
  let set = Mark.none;
  if (typeof stored !== "object" || stored === null || isEmpty(stored)) return set;
  const marks = Object.keys(stored)
    .map((key) => markOf(parent.schema, key, stored[key]))
    .filter((mark) => mark !== null)
    .filter((mark) => parent.allowsMarkType(mark.type));
  const orderOf = ({ type, attrs }) => `${type.name} ${JSON.stringify(attrs)}`;
  for (const mark of marks.sort((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1))) set = mark.addToSet(set);
  return set;
}

// Returns the inline node that is stored as a single embed. It may have its content as a value.
function atomOf(type, attrs, { $content }, marks) {
  try {
    const node = type.create(attrs, Fragment.fromJSON(type.schema, $content === true ? null : $content), marks);
    node.check();
    return node;
  } catch {
    return type.createAndFill(attrs, null, marks); // this schema cannot show the content
  }
}

// Returns a map from the index of each piece that opens an inline node to that of the piece that ends it.
function findEnds(pieces) {
  const ends = new Map();
  const open = [];
  pieces.forEach(({ embed }, i) => {
    if (embed?.$content === true && open.length < INLINE_DEPTH_MAX) open.push(i);
    else if (embed?.$type === END_TYPE && open.length > 0) ends.set(open.pop(), i);
  });
  return ends;
}

// Returns the content of a line, and sets its `atoms` and `isAdapted`.
function inlineContent(lineType, line) {
  const { schema } = lineType;
  const { pieces } = line;
  line.isAdapted = false;
  line.atoms = [];
  if (pieces.length === 1 && !pieces[0].embed && isEmpty(pieces[0].marks))
    return Fragment.from(schema.text(pieces[0].text));
  const ends = pieces.length > 1 ? findEnds(pieces) : null;
  const build = (parent, from, to, start, atoms) => {
    const nodes = [];
    let match = parent.contentMatch;
    for (let i = from, at = start; i < to; at += nodes[nodes.length - 1].nodeSize, i++) {
      const { text, marks, embed } = pieces[i];
      const set = marksOf(parent, marks);
      const type = embed && schema.nodes[embed.$type];
      const attrs = type?.isInline && !type.isText && match?.matchType(type) && attrsOf(type, embed);
      const end = ends?.get(i);
      /** @type {Node | null} */
      let node = null;
      if (attrs && end === undefined) {
        node = atomOf(type, attrs, embed, set);
        if (node && node.nodeSize > 1) atoms.push({ at, size: node.nodeSize });
      } else if (attrs && !type.isLeaf && !refused.has(i)) {
        const inner = [];
        const content = build(type, i + 1, end, at + 1, inner);
        if (type.validContent(content)) [node, i] = [type.create(attrs, content, set), end];
        else refused.add(i); // or nested refusals would take exponential time
        if (node) atoms.push(...inner);
      }
      line.isAdapted ||= (embed && !node) || set.length < Object.keys(marks).length;
      nodes.push(node ?? schema.text(text, set));
      match = match?.matchType(nodes[nodes.length - 1].type);
    }
    return Fragment.fromArray(nodes);
  };
  const refused = new Set();
  return build(lineType, 0, pieces.length, 0, line.atoms);
}

// Splits a line at the embeds that are blocks in a schema, as images are in Tiptap. Returns null if it has none.
function partsOf(schema, line) {
  if (!line.pieces?.some(isEmbed)) return null;
  const isBlock = ({ embed }) => embed && schema.nodes[embed.$type]?.isBlock && schema.nodes[embed.$type].isLeaf;
  if (!line.pieces.some(isBlock)) return null;
  const common = { path: line.path, bare: false, gone: false, after: null };
  const parts = [{ ...line, pieces: [], length: 0 }];
  for (const piece of line.pieces) {
    const last = parts[parts.length - 1];
    if (isBlock(piece)) {
      const lead = line.length === 1 && line.id !== null && !line.gone ? 2 : 1;
      parts.push(
        { ...common, id: piece.id, values: { ...piece.embed, $shape: "leaf" }, pieces: [], length: 0, lead },
        { ...common, id: null, after: piece.id, values: NO_VALUES, pieces: [], length: 0 },
      );
    } else {
      last.pieces.push(piece);
      last.length += piece.text.length;
    }
  }
  return parts.filter(({ lead, pieces }) => lead || pieces.some(({ text }) => text.trim() !== ""));
}

// Some schemas, such as BlockNote's, keep all blocks in one box. Returns the top-level blocks as one box of that type.
function withinOneBox(top, sources) {
  const { contentMatch } = top;
  const only = contentMatch.edgeCount === 1 ? contentMatch.edge(0) : null;
  if (!only || only.next.edgeCount > 0 || only.type.inlineContent || only.type.isLeaf || sources.length < 2)
    return sources;
  const isOwn = ({ values, children }) => children && values.$type === only.type.name;
  const { id = null, values = { $type: only.type.name } } = sources.find(isOwn) ?? {};
  return [{ id, values, children: sources.flatMap((source) => (isOwn(source) ? source.children : [source])) }];
}

/**
 * @param {Node} node
 * @param {Source | null} source
 * @param {Shadow[] | null} children
 * @returns {Shadow}
 */
function makeShadow(node, source, children) {
  const shadow = { node, source, children, parent: null, within: null, alias: null };
  for (const child of children ?? []) child.parent = shadow;
  return shadow;
}

const nodesOf = (shadows) => Fragment.fromArray(shadows.map(({ node }) => node));

// Replaces some blocks of a fragment with those of shadows. Fragment.fromArray() would ask all others for their sizes.
function spliced(fragment, from, count, shadows) {
  const nodes = fragment.content.slice();
  let { size } = fragment;
  for (let i = 0; i < count; i++) size -= nodes[from + i].nodeSize;
  for (let i = 0; i < shadows.length; i++) size += shadows[i].node.nodeSize;
  nodes.splice(from, count, ...shadows.map(({ node }) => node));
  return Reflect.construct(Fragment, [nodes, size]); // its types hide the constructor
}

// Returns whether a table has valid spans, and no more holes than the core allows in a grid.
function isCompact(rows) {
  let cells = 0;
  let width = 0;
  let covered = 0;
  for (const row of rows) {
    let columns = 0;
    for (const {
      attrs: { colspan = 1, rowspan = 1 },
    } of row.content.content) {
      if (![colspan, rowspan].every((span) => Number.isInteger(span) && span > 0)) return false;
      [cells, columns, covered] = [cells + 1, columns + colspan, covered + colspan * rowspan];
    }
    width = Math.max(width, columns);
  }
  return Math.max(covered, width * rows.length) <= 1024 + 16 * cells;
}

// Such a table is valid in its schema, but prosemirror-tables would fail or hang. The core has checked the grids.
const isBadTable = ({
  node: {
    type,
    content: { content: rows },
  },
  source,
}) =>
  type.spec.tableRole === "table" &&
  (rows.every((row) => row.childCount === 0) || (source.values.$shape !== "table" && !isCompact(rows)));

// What made-up ids are derived from. It stays the same while a line or box is edited.
const idKeyOf = ({ id, after }) => id ?? (after ? `after-${after}` : "start");

/**
 * Numbers the ids that an earlier block has too, such as those of the copies that two movers leave: "a", "a-2", "a-3".
 * @param {Shadow} shadow
 * @param {string} name of the attribute
 * @param {Map<string, number>} counts how often each id has occurred so far
 * @returns {boolean} whether the shadow has got another node
 */
function separateIds(shadow, name, counts) {
  const { node, alias, children } = shadow;
  const shown = node.attrs[name];
  const own = alias && alias.id === shown ? alias.of : shown;
  let id = own;
  while (counts.has(id)) {
    const count = (counts.get(id) ?? 0) + 1;
    counts.set(id, count);
    id = `${id}-${count}`;
  }
  if (id) counts.set(id, 1);
  shadow.alias = id === own ? null : { id, of: own };

  let isChanged = id !== shown;
  for (const child of children ?? []) if (separateIds(child, name, counts)) isChanged = true;
  if (isChanged)
    shadow.node = node.type.create(
      { ...node.attrs, [name]: id },
      children ? nodesOf(children) : node.content,
      node.marks,
    );
  return isChanged;
}

export class Fitter {
  hidden = false; // whether the last result lacks something for which the schema has no room
  hasAdapted = false; // whether anything was ever shown in another way than it is stored
  /** @type {Schema} */
  #schema;
  /** @type {NodeType[]} */
  #textblocks;
  /** @type {Map<string, NodeType[]>} */
  #gridTypes; // by shape: the types that have this role in a table
  /** @type {string | null} */
  #idAttribute;
  #salt = Math.random().toString(36).slice(2); // for ids of fillers: each editor that types in one stores its own copy

  /**
   * @param {Schema} schema
   * @param {string | null} idAttribute
   */
  constructor(schema, idAttribute = null) {
    const types = Object.values(schema.nodes);
    const { paragraph } = schema.nodes;
    this.#schema = schema;
    this.#idAttribute = idAttribute;
    this.#textblocks = types
      .filter((type) => type.isTextblock && !type.hasRequiredAttrs())
      .sort((a, b) => Number(b === paragraph) - Number(a === paragraph));
    this.#gridTypes = new Map(
      ["row", "cell"].map((role) => [role, types.filter(({ spec }) => spec.tableRole === role)]),
    );
  }

  /** Returns the shadow of the whole document. */
  fit(root) {
    const type = this.#schema.topNodeType;
    if (root.shadow) return root.shadow;
    const attrs = attrsOf(type, root.values) ?? attrsOf(type, NO_VALUES);
    if (type.inlineContent) {
      const [line] = root.children;
      return (root.shadow = line.shadow = makeShadow(type.create(attrs, inlineContent(type, line)), line, null));
    }
    this.hidden = false;
    root.shadow = this.#refit(root, type, attrs, null) ?? this.#fitBox(root, type, attrs, null, true).shadow;
    if (this.#idAttribute) separateIds(root.shadow, this.#idAttribute, new Map());
    return root.shadow;
  }

  // Returns { shadow, rest } for a box or a leaf; see #fill(). There is no shadow if it cannot be completed.
  #fitBox(source, type, attrs, marks, isTop = false) {
    const sources = source.children ?? [];
    const { children, matches, complete, rest } = this.#fill(
      type,
      isTop ? withinOneBox(type, sources) : sources,
      idKeyOf(source),
      isTop,
    );
    const shadow =
      (complete || isTop) && makeShadow(createNode(type, attrs, nodesOf(children), marks), source, children);
    const isExact =
      shadow &&
      children.length === sources.length &&
      children.every((child, i) => child.source === sources[i] && child.within === type);
    this.hasAdapted ||= !isExact && sources.length > 0;
    source.fitted = isExact ? { shadow, matches, sources: sources.slice(), changed: null } : null;
    return { shadow, rest };
  }

  // Updates the shadow of a box whose children all fit as they are, without looking at those that have not changed.
  // Returns null if that is not possible. matches[i] is the state of the content expression before child i.
  #refit(source, type, attrs, marks) {
    const { fitted, children } = source;
    if (fitted?.shadow.node.type !== type) return null;
    source.fitted = null;
    const { shadow, matches, sources } = fitted;
    const shorter = Math.min(sources.length, children.length);
    let from = sameHead(sources, children);
    let tail = from === children.length && from === sources.length ? from : sameTail(sources, children, 0);
    if (fitted.changed?.size > REFITTED_MAX) return null;
    fitted.changed?.forEach((child) => {
      const index = children.indexOf(child);
      if (index < 0) return;
      from = Math.min(from, index);
      tail = Math.min(tail, children.length - 1 - index);
    });
    tail = Math.min(tail, shorter - from);
    const middle = children.slice(from, children.length - tail);
    const count = sources.length - tail - from;
    const shadows = [];
    const states = [];
    if (middle.length > REFITTED_MAX) return null;
    for (const child of middle) {
      const match = states.at(-1) ?? matches[from];
      if (child.shadow?.within !== type) this.#place(type, match, child);
      const next = child.shadow?.within === type && match.matchType(child.shadow.node.type);
      if (!next) return null;
      child.shadow.parent = shadow;
      shadows.push(child.shadow);
      states.push(next);
    }
    const last = states.at(-1) ?? matches[from];
    if (tail > 0 ? last !== matches[from + count] : !last.validEnd) return null;
    shadow.children.splice(from, count, ...shadows);
    sources.splice(from, count, ...middle);
    matches.splice(from + 1, count, ...states);
    fitted.changed = null;
    shadow.node = createNode(type, attrs, spliced(shadow.node.content, from, count, shadows), marks);
    source.fitted = fitted;
    return shadow;
  }

  // Adds an id to the attributes of a block that needs one. `key` is unique among the blocks of its type.
  #withId(type, attrs, key) {
    const name = this.#idAttribute;
    return name && type.attrs[name] && !attrs?.[name] ? { ...attrs, [name]: `${type.name}-${key}` } : attrs;
  }

  // Returns the shadows for a fragment that is filled in at the place that `key` names.
  #fillers({ content }, key) {
    return content.map((node, i) => {
      const children = node.isTextblock ? null : this.#fillers(node.content, `${key}-${i}`);
      const attrs = this.#withId(node.type, node.attrs, `${this.#salt}-${key}-${i}`);
      return makeShadow(node.type.create(attrs, children ? nodesOf(children) : node.content), null, children);
    });
  }

  // Puts a shadow into the wrappers that its place requires; null if they cannot be completed.
  #wrap(shadow, wrappers, key) {
    return wrappers.reduceRight((inner, type, depth) => {
      const rest = inner && type.contentMatch.matchType(inner.node.type).fillBefore(Fragment.empty, true);
      const children = rest && [inner, ...this.#fillers(rest, `after${depth}-${key}`)];
      const attrs = this.#withId(type, null, `around-${key}`);
      return children && makeShadow(type.create(attrs, nodesOf(children)), null, children);
    }, shadow);
  }

  // The types to try for a line or box: its own, then any that can show its content.
  #typesFor({ values, children }) {
    const own = this.#schema.nodes[values.$type];
    if (!children) {
      const fits = own?.isBlock && (own.isTextblock || values.$shape === "leaf");
      return fits && own !== this.#textblocks[0] ? [own, ...this.#textblocks] : this.#textblocks;
    }
    const inGrid = this.#gridTypes.get(values.$shape) ?? [];
    return own?.isBlock && !own.isLeaf && !own.isTextblock && own !== inGrid[0] ? [own, ...inGrid] : inGrid;
  }

  // Returns the children for a node of type `parent`, and the rest of `sources`, which is left to the node around it.
  #fill(parent, sources, key, isTop) {
    const children = [];
    const matches = [parent.contentMatch];
    const stack = sources.slice().reverse();
    const spilled = [];
    const inGrid = parent.spec.tableRole === "table" || parent.spec.tableRole === "row";
    let match = parent.contentMatch;
    while (stack.length > 0) {
      const source = stack.pop();
      const { shadow } = source;
      const next = shadow?.within === parent && match.matchType(shadow.node.type);
      if (next) {
        children.push(shadow);
        matches.push((match = next));
        continue;
      }
      const placed = this.#place(parent, match, source);
      for (let i = 0; placed && i < placed.shadows.length; i++) {
        children.push(placed.shadows[i]);
        matches.push((match = match.matchType(placed.shadows[i].node.type)));
      }
      const rest = placed?.rest ?? source.children ?? source.parts;
      if (rest?.length === 0) continue;
      if (placed && inGrid)
        for (const each of rest) spilled.push(each); // shown after the table, which stays whole
      else if (rest) for (let i = rest.length - 1; i >= 0; i--) stack.push(rest[i]);
      else if (isTop) this.hidden = true;
      else {
        stack.push(source);
        break;
      }
    }
    const end = match.validEnd ? Fragment.empty : match.fillBefore(Fragment.empty, true);
    return {
      children: end?.size ? children.concat(this.#fillers(end, `in-${key}`)) : children,
      matches,
      complete: end !== null,
      rest: spilled.concat(stack.reverse()),
    };
  }

  // Returns { shadows, rest }: a source's shadow with the fillers that it needs at `match`. Null if it does not fit.
  #place(parent, match, source) {
    const types = this.#typesFor(source);
    const key = idKeyOf(source);
    source.shadow = null;
    if ((source.parts ??= partsOf(this.#schema, source))) return null;
    for (let i = 0; i < types.length; i++) {
      const type = types[i];
      const attrs = source.refused?.includes(type) ? null : attrsOf(type, source.values);
      if (attrs === null) continue;
      const before = match.matchType(type) ? Fragment.empty : match.fillBefore(Fragment.from(type.create(attrs)));
      const wrappers = before ? null : match.findWrapping(type);
      if (!before && (!wrappers || wrappers.some(({ spec }) => spec.tableRole))) continue;
      const marks = marksOf(wrappers?.at(-1) ?? parent, source.values.$marks);
      const { shadow: own, rest } = this.#fitAs(source, type, this.#withId(type, attrs, key), marks);
      const outer = own && !isBadTable(own) && (wrappers ? this.#wrap(own, wrappers, key) : own);
      if (!outer) {
        source.fitted = null;
        source.refused = [...(source.refused ?? []), type]; // or nested refusals would take exponential time
        continue;
      }
      source.shadow = own;
      own.within = type === types[0] && outer === own && rest.length === 0 ? parent : null;
      return { shadows: before?.size ? [...this.#fillers(before, `before-${key}`), outer] : [outer], rest };
    }
    source.fitted = null; // its children go elsewhere
    return null;
  }

  #fitAs(source, type, attrs, marks) {
    if (type.isTextblock) {
      const content = inlineContent(type, source);
      this.hasAdapted ||= source.isAdapted;
      const node = type.validContent(content) && createNode(type, attrs, content, marks);
      return { shadow: node && makeShadow(node, source, null), rest: [] };
    }
    const shadow = source.children && this.#refit(source, type, attrs, marks);
    return shadow ? { shadow, rest: [] } : this.#fitBox(source, type, attrs, marks);
  }
}

/**
 * Returns whether a node equals that of a shadow. If so, the shadow now refers to that node and its descendants, so
 * that later comparisons need only check identity.
 */
export function adopt(shadow, node) {
  const own = shadow.node;
  if (own === node) return true;
  if (shadow.children === null) {
    if (!own.eq(node)) return false;
  } else {
    if (!own.sameMarkup(node) || own.childCount !== node.childCount) return false;
    const owns = own.content.content;
    const nodes = node.content.content;
    const head = sameHead(owns, nodes);
    for (let i = head, end = nodes.length - sameTail(owns, nodes, head); i < end; i++)
      if (!adopt(shadow.children[i], nodes[i])) return false;
  }
  shadow.node = node;
  return true;
}

/**
 * Converts a node of ProseMirror's JSON into a line or box like those of an outline.
 * @param {Schema} schema
 * @param {RichNode} json
 */
function sourceOf(schema, { type, attrs, marks, content = [] }) {
  const marksIn = (/** @type {RichNode["marks"]} */ all = []) =>
    Object.fromEntries(all.map((mark, i) => [`${mark.type}/${i}`, mark.attrs ?? {}]));
  const values = { ...attrs, $type: type, $marks: marksIn(marks), ...(content.length === 0 && { $shape: "leaf" }) };
  const isLine =
    content.length === 0
      ? schema.nodes[type]?.spec.tableRole !== "row"
      : content.some((child) => schema.nodes[child.type]?.isInline) ||
        (schema.nodes[type]?.isTextblock && !content.some((child) => schema.nodes[child.type]));
  if (!isLine) return { values, children: content.map((child) => sourceOf(schema, child)) };
  return {
    values,
    pieces: content.map((child) => ({
      text: child.text ?? EMBED,
      marks: marksIn(child.marks),
      embed: child.text ? null : { ...child.attrs, $type: child.type, $content: child.content },
    })),
  };
}

/**
 * Returns a valid document for the JSON of doc.rich.toJSON() or of a node, which may not fit the schema.
 * @type {(schema: Schema, json: RichNode) => Node}
 */
export const fitJson = (schema, json) =>
  new Fitter(schema).fit({ values: NO_VALUES, children: (json.content ?? []).map((block) => sourceOf(schema, block)) })
    .node;
