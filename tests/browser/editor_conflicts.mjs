// SPDX-License-Identifier: MIT
// The page shows where edits have collided, until the user dismisses the notice.
import {
  becomes, colleague, create, inspectBoth, leave, ready, request, runWithTeam, select, setOffline,
} from "./support/team.mjs";

const NOTICE = ".notice:has(.conflict-details)";
const textsOf = (page, selector) => () => page.locator(selector).allTextContents();
const marked = (page, which = "") => async () => (await textsOf(page, `#paper .conflict${which}`)()).join("");
const press = (page, name) => page.locator(NOTICE).getByRole("button", { name, exact: true }).click();

async function typeOver(page, words, text) {
  await select(page, words);
  await page.keyboard.type(text);
}

async function bothPeopleStepThroughThePlacesEvenAfterAReload() {
  await create("Party", "The hall costs 120 euros.\n\nBring nine chairs.\n\nTo do:\n");
  const [ada, ben] = await Promise.all(["Ada", "Ben"].map((name) => colleague(name, "write", "Party").then(ready)));
  await setOffline(ben, true);
  await typeOver(ben, "0", "5");
  await typeOver(ben, "nine", "ten");
  await typeOver(ada, "2", "5");
  await select(ada, "Bring nine chairs.");
  await ada.keyboard.press("Control+x");
  await select(ada, "To do:", true);
  await ada.keyboard.press("Control+v");
  await becomes(async () => (await (await request("Party")).text()).includes("do:Bring"), true);
  await setOffline(ben, false);
  await becomes(textsOf(ada, `${NOTICE} dd`), ["150", "125"]);
  await becomes(marked(ben), "155tenBring nine chairs.");
  await inspectBoth(ben, "conflict");

  await ben.reload();
  await becomes(marked(ben), "155tenBring nine chairs.");
  const moved = ["Bring ten chairs.", "Moved elsewhere"];
  for (const [place, sides] of [["155", ["125", "150"]], ["ten", moved], ["Bring nine chairs.", moved]]) {
    await press(ben, place === "155" ? "Show" : "Show next");
    await becomes(marked(ben, ".current-place"), place);
    await becomes(textsOf(ben, `${NOTICE} dd`), sides);
  }
  await inspectBoth(ben, "conflict-move");
  await press(ben, "Dismiss");
  await becomes(marked(ben), "");
  await ready(await ben.reload().then(() => ben));
  await ben.waitForSelector("#state:text-is('Saved')");
  await becomes(textsOf(ben, NOTICE), []);
  await leave(ada, ben);
}

async function aMergeInTheBackgroundIsShownWhenThePlainDocumentOpens() {
  await request("price", "", { method: "PUT", body: "Pay 120" });
  await create("Other", "Text");
  const ben = await ready(await colleague("Ben", "write", "Other"));
  await ben.click(".bar > a");
  await ben.click("#documents [data-name=price] a");
  await ben.click(".cm-content[contenteditable=true]:has-text('120')");
  await setOffline(ben, true);
  await ben.click(".cm-content");
  await ben.keyboard.press("End");
  await ben.keyboard.type("5");
  await ben.click(".bar > a");
  await ben.click("#documents [data-name=Other] a");
  const headers = { "Content-Type": "application/json" };
  await request("price", "", { method: "PATCH", body: '[[4, 1, "3"]]', headers });
  await setOffline(await ready(ben), false);
  await ben.locator(".notice:has-text('collided')").getByRole("button", { name: "Open" }).click();
  await becomes(marked(ben), "3205");
  await becomes(textsOf(ben, `${NOTICE} dd`), ["1205", "320"]);
  await leave(ben);
}

await runWithTeam([
  bothPeopleStepThroughThePlacesEvenAfterAReload,
  aMergeInTheBackgroundIsShownWhenThePlainDocumentOpens,
]);
