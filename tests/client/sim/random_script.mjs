// SPDX-License-Identifier: MIT
// The script that a seed writes.

const EDITORS_MAX = 6;

/** Returns the options of a Scenario. */
export function drawOptions(world) {
  const names = world.chance(0.3) ? ["notes", "plan"] : ["notes"];
  return {
    tokenMs: Object.fromEntries(names.map((name) => [name, world.pick([10000, 40000, 3600000])])),
    listenerShare: world.pick([0, 0, 0.03]),
  };
}

// What people do, as [weight, call(editor)].
const uses = (world) => [
  [40, (editor) => editor.type()],
  [4, (editor) => editor.delete()],
  [3, (editor) => editor.flush(world.pick(["kept", "durable"]))],
  [2, ({ document }) => document.http()], // it may fetch a token
];

// What happens to them, as [weight, description, call(editor)].
function harms(scenario) {
  const { world, node } = scenario;
  const until = () => Date.now() + world.below(world.pick([1000, 15000, 60000]));
  const connections = (call) => (editor) => node.connectionsOf(editor.page).forEach(call);
  const reload =
    (crashed) =>
    ({ page }) => {
      scenario.leave(page, { crashed });
      scenario.open(page.device);
    };
  const goOffline = ({ page: { device } }) => {
    device.offlineUntil = until();
    for (const [slot, { page }] of [...node.connections]) if (page.device === device) node.reset(slot);
    world.after(device.offlineUntil - Date.now(), () => world.dispatch("online"));
  };
  return [
    [2, "the connection breaks", connections(({ slot }) => node.reset(slot))],
    [2, "the node's messages are late", connections(({ down }) => (down.stalledUntil = until()))],
    [1, "the page's messages are late", connections(({ up }) => (up.stalledUntil = until()))],
    [1, "the node's messages are lost", connections(({ down }) => (down.broken = true))],
    [1, "the page's messages are lost", connections(({ up }) => (up.broken = true))],
    [2, "the device is offline", goOffline],
    [3, "disconnect() or connect()", ({ document }) => (document.offline ? document.connect() : document.disconnect())],
    [1, "the node is killed", () => node.kill(world.below(3000))],
    [3, "the document is renewed", ({ name }) => scenario.endEpoch("renew", name)],
    [1, "the document is deleted", ({ name }) => scenario.endEpoch("delete", name)],
    [2, "the storage fails", ({ page }) => (page.device.failsUntil = until())],
    [1, "the storage hangs", ({ page }) => (page.device.hangsUntil = until())],
    [2, "the login is down", ({ name }) => scenario.loginDownUntil.set(name, until() + 30000)],
    [1, "another tab opens", ({ page }) => scenario.editors.length < EDITORS_MAX && scenario.open(page.device)],
    [2, "the page is reloaded", reload(false)],
    [2, "the page crashes", reload(true)],
    [2, "the document is closed and opened", (editor) => scenario.reopen(editor)],
  ];
}

export async function randomScript(scenario) {
  const { world } = scenario;
  // Each seed leaves out some kinds of harm, so that the others are not always hidden behind them.
  const chosen = harms(scenario).filter(() => world.chance(0.6));
  const logged = (what, call) => (editor) => {
    world.log(`* ${editor.label}: ${what}`);
    call(editor);
  };
  const acts = [...uses(world), ...chosen.map(([weight, what, call]) => [weight, logged(what, call)])];
  const lottery = acts.flatMap(([weight, call]) => Array(weight).fill(call));
  const pausesMs = [30, 300, 300, 2000, 30, 12000].slice(0, world.pick([2, 4, 6]));
  const laptop = scenario.addDevice("laptop");
  for (const device of [laptop, laptop, ...(world.chance(0.5) ? [scenario.addDevice("phone")] : [])])
    scenario.open(device);
  for (let steps = world.pick([20, 40, 80]); steps > 0; steps--) {
    await scenario.wait(world.below(world.pick(pausesMs)));
    const editor = world.pick(scenario.editors.filter(({ isReady }) => isReady));
    if (editor) world.pick(lottery)(editor);
  }
}
