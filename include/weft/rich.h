// SPDX-License-Identifier: MIT
// Rich text: formatting, structure, comments and small data, as *notes* beside the plain text.
//
//   text   \nPlan\nmilk\neggs     \n (1)  $type "heading", level 1        L  $type "bulletList"
//                                 \n (2)  $type "paragraph", $parent A    A  $parent L
//   mark   bold over "milk"       \n (3)  $type "paragraph", $parent B    B  $parent L
//
// A *line* is a "\n" and the text after it: a paragraph, heading, code block or leaf block. A *box*
// wraps lines: a list, item, quote, table, row or cell. It has no place in the text, and its id is
// that of the note that created it. An *embed* is one U+FFFC with a $type. Lines, boxes, embeds and
// the root (WEFT_ID_ROOT) are *subjects*: they have values. A *mark* gives a value to a range of
// text. For each key, the newest note that was not undone wins (last writer wins). Marks are
// anchored to elements, as in Peritext (Litt et al. 2022); lines and boxes are weft's own.
//
//   $type             all           the node's name in the editor's schema, as a JSON string
//   $parent           line, box     a reference to a box; none means the top level
//   $shape            line, box     "pre", "leaf", "table", "row", "column" or "cell"
//   $order, $shown    row, column   a number to sort by; true until it is deleted
//   $column           cell          a reference to its column
//   $marks            block         its marks
//   $content          embed         true: an inline node whose content follows, up to an end embed
//   $gone             line          false: added as a block; true: removed as one; or a reference
//                                   to the element that its text was joined to
//
//   write notes        weft_rich_writer, with weft_rich_new, weft_rich_set, weft_rich_mark
//   read a part        weft_rich_get, weft_rich_marks, weft_rich_lines, weft_rich_path
//   follow changes     weft_rich_changes, together with weft_doc_observe for the text
//   read everything    weft_rich_visit; for an earlier version, call weft_doc_checkout first
//   write everything   weft_rich_tree, with weft_rich_replace or weft_rich_insert_initial
//   comments           weft_rich_add_comment, weft_rich_add_reply, weft_rich_comments
//
// Notes are operations like edits: deltas, snapshots, the digest, undo and restore include them.
// The first read builds an index of the notes, and later reads add the new ones to it, so every
// read can return WEFT_NO_MEMORY. Keys and values are borrowed until the document changes. A
// visitor may read the document, but must not change it. docs/internals/rich-text.md explains the
// model.
#ifndef WEFT_RICH_H
#define WEFT_RICH_H

#include <weft/cursor.h>
#include <weft/doc.h>

#ifdef __cplusplus
extern "C" {
#endif

/// The greatest number of boxes around a line. Further ones are not shown.
#define WEFT_RICH_DEPTH_MAX 100
/// The greatest number of marks on a character. Those with greater keys are not shown.
#define WEFT_RICH_MARKS_MAX 64
/// The greatest size of one note with its keys and values, in bytes.
#define WEFT_RICH_NOTE_BYTES_MAX 16000
/// The kinds of runs that hold notes, as in weft_doc_stats().
#define WEFT_RICH_KINDS (1u << WEFT_RUN_NOTES | 1u << WEFT_RUN_COMMENTS)
/// The UTF-8 of U+FFFC, the character of an embed.
#define WEFT_RICH_EMBED "\xef\xbf\xbc"
/// The $type of the embed that ends an inline node with content, as JSON.
#define WEFT_RICH_END_TYPE "\"$end\""
/// The greatest number of inline nodes around a character.
#define WEFT_RICH_INLINE_DEPTH_MAX 16

// ------------------------------------------------------------------------------------------ values

/// The type of a value.
enum weft_rich_type {
    WEFT_RICH_NONE, // removes the key; reads never return it
    WEFT_RICH_REF,  // an element or a box
    WEFT_RICH_JSON,
};

/// A key with its value. Values are compared as bytes, so write JSON in one form only: without
/// spaces, with sorted keys, and with the escapes and numbers of JavaScript's JSON.stringify().
struct weft_rich_value {
    const uint8_t *key; // UTF-8
    size_t key_size;
    enum weft_rich_type type;
    const uint8_t *json; // WEFT_RICH_JSON: valid JSON, nested at most 100 deep
    size_t json_size;
    struct weft_id ref;  // WEFT_RICH_REF
    struct weft_id note; // set by reads: the note that wins; note.agent is the value's author
};

/// An array of values with different keys. Reads return them sorted by the bytes of their keys.
struct weft_rich_values {
    const struct weft_rich_value *all;
    size_t count;
};

/// Returns the value with this key, or NULL. Cost: O(count).
WEFT_API const struct weft_rich_value *weft_rich_values_find(struct weft_rich_values values,
                                                             const char *key);

/// What the tree needs to know about a schema: the value of $shape.
enum weft_rich_shape {
    WEFT_SHAPE_PLAIN, // no $shape, or an unknown one
    WEFT_SHAPE_PRE,   // a line that may contain line ends
    WEFT_SHAPE_LEAF,  // a line without text
    WEFT_SHAPE_TABLE,
    WEFT_SHAPE_ROW,
    WEFT_SHAPE_COLUMN,
    WEFT_SHAPE_CELL,
};

// ----------------------------------------------------------------------------------------- writing

/// Collects notes and adds them to a document at once, in as few runs as possible.
///
/// Edit the text first and write the notes afterwards: from the first note until
/// weft_rich_commit(), the document must not change. Reads do not see notes before the commit.
struct weft_rich_writer;

/// Creates a writer, which collects notes of the document's agent until weft_rich_commit(). The
/// caller owns it and destroys it before the document. It can be used for any number of commits.
/// @param kind WEFT_RUN_NOTES, or WEFT_RUN_COMMENTS to change comments.
/// @return WEFT_OK, WEFT_INVALID (another kind) or WEFT_NO_MEMORY.
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_writer_create(struct weft_rich_writer **writer_out, struct weft_doc *doc,
                        enum weft_run_kind kind);
/// Frees a writer and discards the notes that were not committed. NULL is allowed.
WEFT_API void weft_rich_writer_destroy(struct weft_rich_writer *writer);

/// Adds a note to the writer that creates a box, such as a list or a table, with its first values.
/// In a writer of comments, it creates a comment. Undo does not remove a box; one without lines is
/// not shown.
/// @param box_out Its id, which later notes of this writer may use before the commit.
/// @param values Copied.
/// @return WEFT_OK, or with the note left out: WEFT_INVALID (no agent is set, or a key occurs
/// twice), WEFT_MALFORMED (not UTF-8 or not JSON), WEFT_NOT_FOUND (a reference to something
/// unknown), WEFT_LIMIT (the note is too large) or WEFT_NO_MEMORY.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_new(struct weft_id *box_out,
                                                      struct weft_rich_writer *writer,
                                                      struct weft_rich_values values);

/// Adds a note to the writer that sets values of a subject, or removes those of type
/// WEFT_RICH_NONE. Other keys stay as they are.
/// @param subject An element, a box or WEFT_ID_ROOT; in a writer of comments, a comment.
/// @param values Copied.
/// @return As weft_rich_new(); WEFT_NOT_FOUND also for an unknown subject.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_set(struct weft_rich_writer *writer,
                                                      struct weft_id subject,
                                                      struct weft_rich_values values);

/// Sets or removes marks on the text between two cursors, including text that is inserted there
/// later. A mark that ends WEFT_BEFORE the next character grows when somebody types at its end, up
/// to the end of that line; one that ends WEFT_AFTER its last character does not. Suggestions,
/// which are the marks `insertion` and `deletion`, cover only the characters that are there now.
/// @param marks The key is the mark's name, followed by "/" and anything else if several marks of
/// that name may overlap. The value is the JSON object of its attributes. Marks whose keys begin
/// with "$" are kept, but never shown.
/// @return As weft_rich_new(); WEFT_INVALID in a writer of comments. A suggestion may take several
/// notes, some of which may stay in the writer after an error.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_mark(struct weft_rich_writer *writer,
                                                       struct weft_cursor from,
                                                       struct weft_cursor to,
                                                       struct weft_rich_values marks);

/// How far text that others insert behind a moved run belongs to the moved text.
enum weft_rich_until {
    WEFT_UNTIL_LAST, // not at all
    WEFT_UNTIL_NEXT, // up to the run of the next note, which followed it directly
    WEFT_UNTIL_LINE, // up to the end of its line, which was removed as a block
};

/// A run of moved text: elements with consecutive ids were deleted, and have copies with
/// consecutive ids. Anybody who may write can record anything.
struct weft_rich_move {
    struct weft_id first;
    struct weft_id copy; // of the first
    uint64_t length;
    enum weft_rich_until until;
    // The rest is set by weft_rich_moves(), and ignored by weft_rich_move().
    struct weft_id note;
    uint64_t lamport;
};

/// Adds a note to the writer that says where text was moved, so that comments and
/// weft_rich_follow() find the copy. The caller has already inserted the copy and deleted the
/// original. Record all runs of one move one after the other, in the order of the text.
/// @return As weft_rich_new(); WEFT_INVALID in a writer of comments, or for a length of 0.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_move(struct weft_rich_writer *writer,
                                                       const struct weft_rich_move *move);

/// Adds the collected notes to the document, all or none, and empties the writer in either case.
/// @return WEFT_OK, WEFT_CONFLICT (the document changed since the first note), WEFT_LIMIT or
/// WEFT_NO_MEMORY.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_commit(struct weft_rich_writer *writer);

// ---------------------------------------------------------------------------------- reading a part

/// Finds out whether a document is rich: it has a mark, or a value on an element, that was not
/// undone. Boxes alone, values of the root and comments do not count.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(1).
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_is_rich(bool *rich_out,
                                                          const struct weft_doc *doc);

/// Appends the values of a subject or a comment to `out`, as an array of struct weft_rich_value.
/// Appends nothing for an id without values. Keys and JSON are borrowed until the document changes.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(log notes + the subject's keys).
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_get(struct weft_buffer *out, const struct weft_doc *doc, struct weft_id subject);

/// Adjacent text with equal marks.
struct weft_rich_stretch {
    uint64_t index; // in the requested unit
    uint64_t length;
    struct weft_rich_values marks; // the array is valid only during the call
};

/// Visits the formatting of [index, index + length) in order, until `visit` returns false. The
/// stretches cover the whole range, including text without marks, and neighbours have different
/// marks.
/// @return WEFT_OK, WEFT_RANGE or WEFT_NO_MEMORY. Cost: O((k + 1) log n) if k marks, current or
/// not, touch the range.
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_marks(const struct weft_doc *doc, enum weft_unit unit, uint64_t index, uint64_t length,
                bool (*visit)(void *context, const struct weft_rich_stretch *stretch),
                void *context);

/// Returns whether a note of the document may have this key, which can save a search. There are
/// false positives, such as for built-in keys or without memory, but no false negatives.
/// Cost: O(log n).
WEFT_API bool weft_rich_may_have_key(const struct weft_doc *doc, const char *key);

/// How a line begins.
enum weft_rich_start {
    WEFT_LINE_TYPED,    // with a "\n" that has a $type
    WEFT_LINE_BARE,     // with any other "\n": a paragraph with the parent of the line before
    WEFT_LINE_HEADLESS, // without a "\n": a paragraph at the start of the text, or after a leaf
};

/// A line. In a line of shape WEFT_SHAPE_PRE, each "\n" without a $type is part of the text.
struct weft_rich_line {
    enum weft_rich_start start;
    struct weft_id id;          // of its "\n"; headless: of the leaf before it, or WEFT_ID_ROOT
    struct weft_id parent;      // the box around it, or WEFT_ID_ROOT
    enum weft_rich_shape shape; // PLAIN, PRE or LEAF
    uint64_t index;             // of its text, after the "\n"; in the requested unit
    uint64_t length;            // of its text
    bool gone;                  // its "\n" is deleted; see weft_rich_mend()
};

/// Visits the lines that touch [index, index + length] in the order of the text, until `visit`
/// returns false. A line touches the range if a position from the start to the end of its text is
/// in it, so a length of 0 finds the line of a caret. An empty document has no lines.
/// @return WEFT_OK, WEFT_RANGE or WEFT_NO_MEMORY. Cost: O(log n) for each line, plus the size of
/// the text from the last typed line before the range to the end of the last line.
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_lines(const struct weft_doc *doc, enum weft_unit unit, uint64_t index, uint64_t length,
                bool (*visit)(void *context, const struct weft_rich_line *line), void *context);

/// A chain of boxes, outermost first.
struct weft_rich_path {
    size_t count;
    struct weft_id boxes[WEFT_RICH_DEPTH_MAX];
};

/// Finds the path from the top level down to a box, including that box. The chain of $parent ends
/// where it would repeat, or at WEFT_RICH_DEPTH_MAX boxes.
/// @param box The parent of a line. Anything that is not a box gives an empty path.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(log notes) for each box.
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_path(struct weft_rich_path *path_out, const struct weft_doc *doc, struct weft_id box);

/// Appends the rows or columns of a table to `out`, as an array of struct weft_id, sorted by $order
/// and then oldest first. Deleted ones are included.
/// @param shape WEFT_SHAPE_ROW or WEFT_SHAPE_COLUMN.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(k log notes) for k rows and columns.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_axis(struct weft_buffer *out,
                                                       const struct weft_doc *doc,
                                                       struct weft_id table,
                                                       enum weft_rich_shape shape);

// ----------------------------------------------------------------------------------------- merging

/// Like weft_doc_insert(), but keeps the blocks of a rich document apart. Lines that are added at
/// the end of a line stay behind all of its text, including deleted text that comes back and text
/// that others type there at the same time. weft_rich_replace() inserts in this way.
/// @return As weft_doc_insert(). Cost: the same, plus the size of that line if the text has a "\n".
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_insert(struct weft_doc *doc, enum weft_unit unit,
                                                         uint64_t index, const uint8_t *text,
                                                         size_t text_size);

/// Like weft_doc_delete(), but whole lines of a rich document are removed as blocks, so that what
/// others type in them does not join another line. They may be given as "\none" or as "one\n"; the
/// next line keeps its type either way. That takes a note for each line. A deleted row or column
/// that has come back stays if this empties it.
/// @return As weft_doc_delete(). The text is unchanged after an error, but notes may be written.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_delete(struct weft_doc *doc, enum weft_unit unit,
                                                         uint64_t index, uint64_t length);

/// Gives each line whose "\n" is gone that "\n" back, as an edit of the document's agent.
///
/// If a block is removed, or adding it is undone, while somebody else has text in it, that text is
/// still shown as its line. But the plain text has no "\n" there, so call this before you edit near
/// it. Any number of replicas may do so at once. weft_rich_replace() does it by itself.
/// @return WEFT_OK; WEFT_INVALID (no agent is set); or WEFT_LIMIT or WEFT_NO_MEMORY, after which
/// only some lines may be mended. Cost: O(text), plus O(runs) if there are such lines.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_mend(struct weft_doc *doc);

/// Replaces the first and the last element of a range with their copies, if most of what is left of
/// it has been moved. For a caret, pass two copies of its element. Other ids stay as they are.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(log n) for each move, of at most a few thousand.
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_follow(struct weft_id *first, struct weft_id *last, const struct weft_doc *doc);

/// Visits the recorded moves whose source is in [index, index + length], or in the deleted text at
/// its ends. They come in the order of the text, until `visit` returns false. Moves that were
/// undone are left out.
/// @return WEFT_OK, WEFT_RANGE or WEFT_NO_MEMORY. Cost: O(log n) for each one.
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_moves(const struct weft_doc *doc, enum weft_unit unit, uint64_t index, uint64_t length,
                bool (*visit)(void *context, const struct weft_rich_move *move), void *context);

// ----------------------------------------------------------------------------------------- changes

/// What a change concerns.
enum weft_rich_change_kind {
    WEFT_CHANGED_ROOT,    // one value of the root
    WEFT_CHANGED_ELEMENT, // values of a "\n" or an embed; its range is empty if it is deleted
    WEFT_CHANGED_BOX,     // values of a box, or a new box
    WEFT_CHANGED_MARKS,   // marks in a range
    WEFT_CHANGED_COMMENT, // values of a comment, or a new comment
    WEFT_CHANGED_MOVE,    // text was moved away from a range, or that was undone
};

/// Something that may have changed.
struct weft_rich_change {
    enum weft_rich_change_kind kind;
    struct weft_id id; // the subject; for marks and moves, the note
    uint64_t index;    // elements, marks and moves: the range in the current text, in the unit
    uint64_t length;
    struct weft_rich_value value; // root: the key and its current value, or WEFT_RICH_NONE
};

/// Visits what notes have changed since the last call, whether they are local or remote, new,
/// undone or redone. The first call visits everything. A subject may be visited more than once,
/// but a key of the root only once. weft_doc_observe() reports changes of the text.
/// @param visit NULL only forgets the changes.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(1) without changes, and O(log n) for each one.
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_changes(struct weft_doc *doc, enum weft_unit unit,
                  void (*visit)(void *context, const struct weft_rich_change *change),
                  void *context);

// ---------------------------------------------------------------------------------------- the tree

/// The kinds of nodes in a document's tree.
enum weft_rich_node_kind {
    WEFT_NODE_ROOT,  // contains boxes and lines
    WEFT_NODE_BOX,   // contains boxes and lines; a table only rows, and a row only cells
    WEFT_NODE_LINE,  // contains text and embeds
    WEFT_NODE_TEXT,  // text with equal marks; a U+FFFC without a $type is text
    WEFT_NODE_EMBED, // an inline node
};

/// A node of the tree. A line without a $type is a paragraph. If a cell has a colspan or a
/// rowspan, it says how far the cell really extends. A hole in a table is a cell without an id and
/// without content; it has a $column, and the $type of another cell.
struct weft_rich_node {
    enum weft_rich_node_kind kind;
    uint32_t depth;                 // 0 for the root, 1 for its children, and so on
    struct weft_rich_values values; // of the root, a box, a line or an embed
    struct weft_rich_values marks;  // of text or an embed
    const uint8_t *text;            // of text, as UTF-8; in a "pre" line it may contain "\n"
    size_t text_size;
    // The rest is set by weft_rich_visit(), and ignored by weft_rich_tree_add().
    enum weft_rich_shape shape;
    struct weft_id id; // of a box, an embed or the "\n" of a line; otherwise WEFT_ID_ROOT
    uint64_t index;    // of the text of a line, of text or of an embed; in the requested unit
    uint64_t length;
};

/// Receives the nodes of a tree. A node is valid only during the call. Any status other than
/// WEFT_OK ends the visit.
struct weft_rich_visitor {
    enum weft_status (*enter)(void *context, const struct weft_rich_node *node);
    // Called after the children of the root, a box or a line. May be NULL.
    enum weft_status (*leave)(void *context, const struct weft_rich_node *node);
    void *context;
};

/// Visits the document as a tree: the root, and the top-level blocks with a line that touches
/// [index, index + length]. Every document has a tree, the same on all replicas, and all of its
/// text is in it. A table that consists almost only of holes is shown as the content of its cells.
/// @param length UINT64_MAX means up to the end.
/// @return WEFT_OK, WEFT_RANGE, WEFT_NO_MEMORY, what the visitor returned, or WEFT_LIMIT if the
/// tree repeats values so often that it exceeds 32 MiB plus 32 times the size of the text and the
/// notes. Cost: O(text + lines x log notes) for the whole document, even for a small range.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_visit(const struct weft_doc *doc,
                                                        enum weft_unit unit, uint64_t index,
                                                        uint64_t length,
                                                        const struct weft_rich_visitor *visitor);

/// A tree in memory, independent of any document.
struct weft_rich_tree;

/// Creates a tree without nodes. The caller owns it.
/// @param allocator Copied; NULL means libc.
/// @return WEFT_OK or WEFT_NO_MEMORY.
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_tree_create(struct weft_rich_tree **tree_out, const struct weft_allocator *allocator);
/// Frees a tree. NULL is allowed.
WEFT_API void weft_rich_tree_destroy(struct weft_rich_tree *tree);

/// Appends a node. Add the root first, and each node before its children; `depth` determines the
/// parent. Give $type and $shape as values. $parent, $order, $shown and $column are ignored,
/// because they follow from the tree. A box without lines gets an empty paragraph, except a row.
/// @param node Copied with everything that it points to.
/// @return WEFT_OK, or with the tree unchanged: WEFT_INVALID (the node cannot be at this place, a
/// key occurs twice, or an embed has no $type), WEFT_MALFORMED (not UTF-8 or not JSON), WEFT_LIMIT
/// (too deep, too many marks, or values larger than a note) or WEFT_NO_MEMORY.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_tree_add(struct weft_rich_tree *tree,
                                                           const struct weft_rich_node *node);

/// The size of a tree. Check it if the input is untrusted: a small one can describe a large tree.
struct weft_rich_tree_stats {
    size_t text_bytes;      // of the text that a document with this content has
    size_t structure_bytes; // memory of its nodes, values and marks
};

/// Returns the size of a tree. Cost: O(1).
WEFT_API struct weft_rich_tree_stats weft_rich_tree_stats(const struct weft_rich_tree *tree);

/// Options of weft_rich_replace().
struct weft_rich_replace_options {
    // For forms that cannot express everything, such as Markdown: the current document, converted
    // to that form and back. Only what differs between `base` and the new tree is changed, so
    // values, marks, embeds and boxes that the form loses are kept. NULL: the form is exact.
    const struct weft_rich_tree *base;
};

/// Makes the document equal to a tree, with edits and notes of the document's agent. Whatever does
/// not change keeps its elements, boxes, authors and comments, and an equal tree writes nothing.
/// Values of the root that the tree does not mention are kept. Lines that only change their place
/// are recorded as moved.
/// @param options NULL means all defaults.
/// @return WEFT_OK; with the document unchanged: WEFT_INVALID (no agent is set, or the tree has no
/// root), or WEFT_LIMIT for a table that consists almost only of holes, or for a document whose
/// marks are too many or, with a `base`, too large; or another WEFT_LIMIT or WEFT_NO_MEMORY, after
/// which the text may have changed without its notes.
/// Cost: as weft_rich_visit() and weft_doc_replace_text().
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_replace(struct weft_doc *doc, const struct weft_rich_tree *tree,
                  const struct weft_rich_replace_options *options);

/// Fills an empty document with a tree. As with weft_doc_insert_initial(), the same name, epoch and
/// tree give the same operations everywhere, and no agent is needed.
/// @return As weft_rich_replace(), and WEFT_CONFLICT if the document already has operations.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_insert_initial(struct weft_doc *doc,
                                                                 const struct weft_rich_tree *tree);

/// Fills an empty document with the current content of another one, as initial content: the text,
/// its structure and marks, the values of the root and the comments, but no history.
///
/// A WEFT_RICH_REF then refers to the copy of its target. If the target has no copy, that value or
/// mark is left out, which is not an error; the marked text stays. These have copies: the root, the
/// elements that are visible after weft_rich_mend(), and the boxes in use. A box is in use if a
/// value of the root, of a visible "\n" or embed, or of a box in use refers to it, or if it is a
/// row or column with $shown in a table in use. A mark that refers to a box does not keep it.
/// @return WEFT_OK, WEFT_CONFLICT (the document already has operations), WEFT_LIMIT (also as for
/// weft_rich_visit()) or WEFT_NO_MEMORY. After the last two, the document may be incomplete and
/// should be discarded.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_copy_initial(struct weft_doc *doc,
                                                               const struct weft_doc *from);

/// Fills an empty document with the current content of `from`, like weft_rich_copy_initial(), but
/// leaves out the values and comments that are too large instead of failing.
/// @param kinds_out Bit WEFT_RUN_NOTES or WEFT_RUN_COMMENTS is set if such notes were left out.
/// A reference whose target has no copy sets no bit.
/// @return As weft_rich_copy_initial().
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_copy_trimmed(uint32_t *kinds_out, struct weft_doc *doc, const struct weft_doc *from);

// -------------------------------------------------------------------------------------------- JSON

/// Appends the document as ProseMirror's JSON. The values of the root are the `attrs` of `doc`.
/// @return As weft_rich_visit().
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_json(struct weft_buffer *out,
                                                       const struct weft_doc *doc);

/// Fills a tree without nodes from ProseMirror's JSON. There is no schema, so shapes follow from
/// the structure, from Tiptap's names, and from how `doc` uses each type. A block may also have the
/// member "shape": "line", "pre", "leaf", "box", "table", "row" or "cell". An attribute of the root
/// that is null removes that value.
/// @param reason_out Set to a static sentence if the JSON is refused. May be NULL.
/// @param doc May be NULL.
/// @param json Untrusted.
/// @return WEFT_OK, WEFT_MALFORMED, WEFT_LIMIT or WEFT_NO_MEMORY. After an error, the tree may be
/// partly filled.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_tree_parse(const char **reason_out,
                                                             struct weft_rich_tree *tree,
                                                             const struct weft_doc *doc,
                                                             const uint8_t *json, size_t size);

// ---------------------------------------------------------------------------------------- comments

/// A comment or a reply. Its range follows text that is moved, and includes text that was typed
/// over its first words.
///
/// To change one, set `body`, `resolved` or `removed` with a writer of kind
/// WEFT_RUN_COMMENTS. Anybody may set `resolved`. Setting `$shown` to false removes a comment too,
/// and nodes accept that only from managers. All other values count only if they come from the
/// person who wrote the comment. Undo and restore do not change comments.
struct weft_rich_comment {
    struct weft_id id;     // id.agent wrote it; if that is reserved, see $author and $person
    struct weft_id thread; // of a reply; otherwise WEFT_ID_ROOT
    uint64_t index;        // its range, in the requested unit; empty while that text is deleted
    uint64_t length;
    bool resolved;
    struct weft_rich_values values; // `body` and all others; valid only during the call
};

/// Starts a comment thread about the text in [index, index + length), as an edit of the document's
/// agent. This works in plain documents, too.
/// @param values `body`, `time` (ms since 1970), and any others. $from and $to are added.
/// @return As weft_rich_new() and weft_rich_commit(), and WEFT_RANGE, also for an empty range.
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_add_comment(struct weft_id *id_out, struct weft_doc *doc, enum weft_unit unit,
                      uint64_t index, uint64_t length, struct weft_rich_values values);

/// Adds a reply to a comment thread, as an edit of the document's agent.
/// @param thread The id of its first comment.
/// @param values `body`, `time` (ms since 1970), and any others. $parent is added.
/// @return As weft_rich_new() and weft_rich_commit(); WEFT_NOT_FOUND if there is no such thread.
WEFT_API WEFT_MUST_USE enum weft_status weft_rich_add_reply(struct weft_id *id_out,
                                                            struct weft_doc *doc,
                                                            struct weft_id thread,
                                                            struct weft_rich_values values);

/// Visits the threads from the oldest to the newest, each followed by its replies, until `visit`
/// returns false. Removed comments are left out, and so are the replies to a removed thread.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(c log n) for c comments.
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_comments(const struct weft_doc *doc, enum weft_unit unit,
                   bool (*visit)(void *context, const struct weft_rich_comment *comment),
                   void *context);

// ------------------------------------------------------------------------------------------- notes

/// What a note does: it creates a box or a comment, sets values, marks text, or cancels other
/// notes.
enum weft_rich_form {
    WEFT_NOTE_NEW,
    WEFT_NOTE_SET,
    WEFT_NOTE_MARK,
    WEFT_NOTE_CANCEL,
    WEFT_NOTE_VOID, // it is malformed or refers to the wrong kind of thing, so it has no effect
};

/// A note as it was written, for tools that show a document's history.
struct weft_rich_note {
    struct weft_id id;
    uint64_t lamport;
    enum weft_run_kind kind; // WEFT_RUN_NOTES or WEFT_RUN_COMMENTS
    enum weft_rich_form form;
    bool in_force; // false if it was undone, or is void
    // SET: the subject is from.id. MARK: its ends. CANCEL: the first and the last atom.
    struct weft_cursor from;
    struct weft_cursor to;
    struct weft_rich_values values; // including removals; valid only during the call
};

/// Visits all notes (the operations of rich text), including undone ones, in the order in which
/// they arrived here, until `visit` returns false. The unreadable rest of a run is visited as a
/// single void note.
/// @return WEFT_OK or WEFT_NO_MEMORY. Cost: O(notes).
WEFT_API WEFT_MUST_USE enum weft_status
weft_rich_notes(const struct weft_doc *doc,
                bool (*visit)(void *context, const struct weft_rich_note *note), void *context);

// ---------------------------------------------------------------------------------------- versions

/// Creates a copy of a document as it was at a version, with the same ids. Operations whose causes
/// the version lacks are left out. The caller owns the copy.
/// @param version Untrusted.
/// @return WEFT_OK, WEFT_MALFORMED, WEFT_BEHIND (the document lacks operations of the version) or
/// WEFT_NO_MEMORY. Cost: as much as applying the whole history.
WEFT_API WEFT_MUST_USE enum weft_status weft_doc_checkout(struct weft_doc **doc_out,
                                                          const struct weft_doc *doc,
                                                          const uint8_t *version, size_t size);

#ifdef __cplusplus
}
#endif

#endif
