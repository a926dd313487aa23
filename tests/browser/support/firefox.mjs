// SPDX-License-Identifier: MIT
// Debian's Firefox, driven by playwright-core over WebDriver BiDi. That protocol has no input methods, media or touch
// screens yet, so this adds them with scripts that run in the browser's own window.
import { createRequire } from "node:module";

const { firefox } = createRequire(new URL("../../../src/web/package.json", import.meta.url))("playwright-core");

// Firefox reports a failed connection like an uncaught exception, even if the page handles it. Chromium only logs it.
const NETWORK_FAILURES = [
  /^Firefox can’t establish a connection to the server at \S+\n/,
  /^The connection to \S+ was interrupted while the page was loading\.\n/,
  /^Cross-Origin Request Blocked: .* \(Reason: CORS request did not succeed\)/, // no response, so no fault of CORS
];
const USER_ACTIONS = ["input.performActions", "browsingContext.navigate", "browsingContext.reload"];

let active = null; // the page whose window has the focus
let activation; // resolves when it has got it

// Runs in the browser's own window. tab: the browsing context of a page.
function input(tab, text, done) {
  const window = tab.topChromeWindow;
  const method = window.weftMethod ??=
    Cc["@mozilla.org/text-input-processor;1"].createInstance(Ci.nsITextInputProcessor);
  method.beginInputTransactionForTests(window);
  if (done) return method.commitCompositionWith(text);
  method.setPendingCompositionString(text);
  method.appendClauseToPendingComposition(text.length, method.ATTR_RAW_CLAUSE);
  method.setCaretInPendingComposition(text.length);
  return method.flushPendingComposition();
}

// Runs in the page. Firefox gives an event that a script has made an empty clipboard.
function allowClipboardData() {
  globalThis.ClipboardEvent = class extends ClipboardEvent {
    constructor(type, options) {
      Object.defineProperty(super(type, options), "clipboardData", { value: options?.clipboardData ?? null });
    }
  };
}

async function completePage(page, { hasTouch }) {
  const inner = page._connection.toImpl(page), addPageError = inner.addPageError.bind(inner);
  const { _session: session, rawTouchscreen } = inner.delegate, context = session.sessionId;
  inner.addPageError = (error, location) => {
    if (!NETWORK_FAILURES.some((message) => message.test(error.stack))) addPageError(error, location);
  };
  const { contexts: [own] } = await session.send("browsingContext.getTree", { "moz:scope": "chrome" });
  const call = async (work, ...values) => {
    const { exceptionDetails } = await session.send("script.evaluate", { awaitPromise: true,
      target: { context: own.context }, expression: `(${work})(ChromeUtils.importESModule(
        "chrome://remote/content/shared/NavigableManager.sys.mjs").NavigableManager
        .getBrowsingContextById("${context}"), ...${JSON.stringify(values)})` });
    if (exceptionDetails) throw new Error(exceptionDetails.text);
  };
  // Only one window has the focus, so a page takes it when it gets input or loads an address.
  const send = session.send.bind(session);
  // Playwright sends the steps of a click at once. They wait for the same activation, which keeps them in order.
  const activate = async () => {
    if (active !== page) activation = send("browsingContext.activate", { context });
    active = page;
    await activation;
  };
  session.send = async (method, parameters) => {
    if (USER_ACTIONS.includes(method)) await activate();
    return send(method, parameters);
  };
  active = null; // the new window takes the focus
  // Playwright ignores a download that is no navigation.
  for (const step of ["WillBegin", "End"])
    session.prependListener(`browsingContext.download${step}`, (event) => (event.navigation ??= event.url));
  const override = (values) => call((tab, all) => void Object.assign(tab, all), values);
  if (hasTouch) await override({ inRDMPane: true, touchEventsOverride: "enabled" });
  // Firefox counts only the clicks of one command, and Playwright sends a command for each step.
  const click = [{ type: "pointerDown", button: 0 }, { type: "pointerUp", button: 0 }];
  page.mouse.dblclick = (x, y) => session.send("input.performActions", { context,
    actions: [{ type: "pointer", id: "mouse", actions: [{ type: "pointerMove", x, y }, ...click, ...click] }] });
  rawTouchscreen.tap = (progress, x, y) => session.send("input.performActions", { context, actions: [{
    type: "pointer", id: "finger", parameters: { pointerType: "touch" },
    actions: [{ type: "pointerMove", x, y }, { type: "pointerDown", button: 0 }, { type: "pointerUp", button: 0 }],
  }] });
  return Object.assign(page, {
    compose: (text) => activate().then(() => call(input, text, false)),
    commit: (text) => call(input, text, true),
    async emulateMedia({ colorScheme, media }) {
      await override({ prefersColorSchemeOverride: colorScheme ?? "none", mediumOverride: media ?? "" });
      await page.waitForFunction((query) => matchMedia(query).matches, // Firefox prints in the light scheme
        media ?? `screen and (prefers-color-scheme: ${colorScheme ?? "light"})`);
    },
    async findAccessible(value, within) {
      const locate = async (locator, startNodes) =>
        (await session.send("browsingContext.locateNodes", { context, locator, startNodes })).nodes;
      const [{ sharedId }] = await locate({ type: "css", value: within });
      return locate({ type: "accessibility", value }, [{ sharedId }]);
    },
  });
}

/** Starts it. options: those of playwright's launch(). Pages also have compose(text) and commit(text). */
export async function launchFirefox(options) {
  const browser = await firefox.launch({ ...options, channel: "moz-firefox", args: ["--remote-allow-system-access"],
    firefoxUserPrefs: { "ui.prefersReducedMotion": 1, "dom.events.testing.asyncClipboard": true,
      "browser.download.alwaysOpenPanel": false, // the panel would take the focus from the page
      "remote.bidi.dismiss_file_pickers.enabled": true, // while one is open, its button opens no other
      "apz.max_tap_time": 60000, // on a busy machine, the driver needs more than 300 ms to lift the finger
      "dom.user_activation.transient.timeout": 60000, // a click that takes over 5 s would open no file picker
      "ui.primaryPointerCapabilities": 6, "ui.allPointerCapabilities": 6 } }); // a mouse: it is fine, and hovers
  // Playwright sends this command for each context, and Debian's Firefox lacks it. Our emulateMedia() does without.
  const session = browser._connection.toImpl(browser)._browserSession, send = session.send.bind(session);
  session.send = async (method, parameters) =>
    (method === "emulation.setMediaFeaturesOverride" ? {} : send(method, parameters));
  const newContext = browser.newContext.bind(browser);
  browser.newContext = async ({ permissions, ...device } = {}) => {
    const context = await newContext(device), newPage = context.newPage.bind(context);
    await context.addInitScript(allowClipboardData);
    return Object.assign(context, { newPage: async () => completePage(await newPage(), device),
      grantPermissions() {} }); // a preference opens the clipboard
  };
  return browser;
}
