// SPDX-License-Identifier: MIT
// Runs tests in order and reports the results as TAP. A test is a function whose name says what it shows. A failure
// does not stop the other tests. A test that cannot run here returns the reason.

export const diagnostic = (text) => console.log(String(text).replace(/^/gm, "# "));

// What until() is waiting for: { what, last }. A test may run out of time before its wait does.
export const waits = new Set();
const describeWaits = () => [...waits].map(({ what, last }) => `\nwaiting until ${what} (${last})`).join("");

const titleOf = ({ name }) =>
  name.includes(" ") ? name : name.replace(/[A-Z]|\d+/g, (start) => ` ${start.toLowerCase()}`);

export async function run(tests, { skip = null, eachMs = 600000 } = {}) {
  const only = process.env.WEFT_ONLY;
  const [part, parts] = (process.env.WEFT_PART ?? "0/1").split("/").map(Number); // 1/2: every second test
  const chosen = tests.filter((_, index) => index % parts === part)
    .filter((test) => !only || test.name.includes(only) || titleOf(test).includes(only));
  if (skip !== null) {
    console.log(`1..0 # SKIP ${skip}`);
    return;
  }
  console.log(`1..${chosen.length}`);
  let failed = 0, number = 0;
  for (const test of chosen) {
    number++;
    waits.clear();
    const start = Date.now();
    let timer;
    const late = new Promise((_, fail) => {
      timer = setTimeout(() => fail(new Error(`longer than ${eachMs} ms${describeWaits()}`)), eachMs);
    });
    try {
      const missing = await Promise.race([test(), late]);
      console.log(`ok ${number} - ${titleOf(test)}${typeof missing === "string" ? ` # SKIP ${missing}` : ""}`);
    } catch (error) {
      failed++;
      console.log(`not ok ${number} - ${titleOf(test)}`);
      diagnostic(error.stack ?? error);
    } finally {
      clearTimeout(timer);
    }
    diagnostic(`${Date.now() - start} ms`);
  }
  process.exitCode = failed === 0 ? 0 : 1;
}

export function expect(condition, what) {
  if (!condition) throw new Error(what);
}
