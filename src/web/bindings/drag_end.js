// SPDX-License-Identifier: MIT
// Makes sure that an editor learns that its drag has ended. Browsers send "dragend" to the dragged node, so the event
// is lost if somebody else's edit or cursor has redrawn it. The editor would then take the next drop for its own.
//
// The drag may end outside the window, and the next one may come from there, with no event in between. So each drag
// carries an id, and it has ended if another drag starts, or if a drop lacks that id.

const ID_TYPE = "application/x-weft-drag";

/**
 * Whether a "beforeinput" event is about to delete dragged text, because it was dropped in a field. That field gets
 * what the browser captured when the drag began. So if others have changed the text since, cancel the event: the drop
 * then copies, and their words stay.
 * @param {InputEvent} event
 */
export const deletesDragged = ({ inputType }) => inputType === "deleteByDrag";

/**
 * Call this during "dragstart", once nothing will clear the event's data any more. If the editor's element gets no
 * "dragend", this sends one before anything in the page handles a later drag.
 * @param {DragEvent} start
 * @param {Element} element
 * @param {() => void} [forget] called just before that
 */
export function ensureDragEnd({ dataTransfer }, element, forget) {
  const window = element.ownerDocument.defaultView;
  if (!dataTransfer || !window) return;
  const id = dataTransfer.getData(ID_TYPE) || String(Math.random()); // several editors may follow one drag
  dataTransfer.setData(ID_TYPE, id);

  const stop = () => {
    element.removeEventListener("dragend", stop);
    for (const type of ["dragstart", "drop"]) window.removeEventListener(type, check, true);
  };
  const check = (event) => {
    if (event.type === "drop" && event.dataTransfer?.getData(ID_TYPE) === id) return;
    stop();
    forget?.();
    element.dispatchEvent(
      new DragEvent("dragend", { bubbles: true, composed: true, dataTransfer: new DataTransfer() }),
    );
  };
  element.addEventListener("dragend", stop);
  for (const type of ["dragstart", "drop"]) window.addEventListener(type, check, true);
}
