// SPDX-License-Identifier: MIT
// Runs tests in order and reports the results as TAP. A test is a function whose name says what it shows. A failure
// does not stop the other tests. A test that cannot run here returns the reason.
export const diagnostic = (text) => console.log(String(text).replace(/^/gm, "# "));

const titleOf = ({ name }) => name.replace(/[A-Z]|\d+/g, (start) => ` ${start.toLowerCase()}`);

// Runs one test. Never rejects, and returns { error, missing, ms }.
async function attempt(test, limitMs) {
  const start = Date.now();
  let timer;
  const late = new Promise((_, fail) => {
    timer = setTimeout(() => fail(new Error(`longer than ${limitMs} ms`)), limitMs);
  });
  try {
    return { missing: await Promise.race([test(), late]), ms: Date.now() - start };
  } catch (error) {
    return { error: error ?? new Error("rejected without a reason"), ms: Date.now() - start };
  } finally {
    clearTimeout(timer);
  }
}

// Tests that mostly wait, and cannot disturb each other, may overlap: `atOnce` says how many. Those that are also
// in `alone` run afterwards, one by one.
export async function run(tests, { skip = null, eachMs = 240000, atOnce = 1, alone = [] } = {}) {
  const only = process.env.WEFT_ONLY;
  const chosen = tests.filter((test) => !only || test.name.includes(only) || titleOf(test).includes(only));
  if (skip !== null) {
    console.log(`1..0 # SKIP ${skip}`);
    return;
  }
  console.log(`1..${chosen.length}`);
  let failed = 0, number = 0;
  const work = async (queue) => {
    for (const test of queue) {
      const { error, missing, ms } = await attempt(test, eachMs);
      const skipped = typeof missing === "string" ? ` # SKIP ${missing}` : "";
      console.log(`${error ? "not ok" : "ok"} ${++number} - ${titleOf(test)}${skipped}`);
      if (error) {
        failed++;
        diagnostic(error.stack ?? error);
      }
      diagnostic(`${ms} ms`);
    }
  };
  const shared = chosen.filter((test) => !alone.includes(test)).values();
  await Promise.all(Array.from({ length: atOnce }, () => work(shared)));
  await work(chosen.filter((test) => alone.includes(test)));
  process.exitCode = failed === 0 ? 0 : 1;
}

export function expect(condition, what) {
  if (!condition) throw new Error(what);
}
