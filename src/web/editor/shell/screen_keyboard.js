// SPDX-License-Identifier: MIT
// An on-screen keyboard normally shrinks the page. In Safari it covers the page, and Safari shifts the page up to show
// the caret. There, we resize a full-page element to the visible area and move it along.

const KEYBOARD_PX = 120; // the browser's own bars, which come and go, are smaller

/**
 * Keeps all of an element visible. Does nothing while the user has zoomed in.
 * Sets the CSS variable --keyboard to the height that is covered below it.
 * @param {HTMLElement} page
 */
export function fitAboveKeyboard({ style }) {
  const { visualViewport: seen } = globalThis;
  if (!seen) return;
  const fit = () => {
    const covered = seen.scale < 1.01 && document.documentElement.clientHeight - seen.height > KEYBOARD_PX;
    style.height = covered ? `${seen.height}px` : "";
    style.translate = covered ? `0 ${seen.offsetTop}px` : "";
    const belowPx = document.documentElement.clientHeight - seen.height - seen.offsetTop;
    document.body.style.setProperty("--keyboard", covered ? `${belowPx}px` : "");
  };
  for (const event of ["resize", "scroll"]) seen.addEventListener(event, fit);
}
