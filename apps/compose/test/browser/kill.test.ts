/** Kills Chromium during writes. `DS_KILLS=200` sets the number of kills. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { BrowserRun, lacksBrowser } from '@ds/internal/browsers';
import { seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';

const KILLS = Number(process.env.DS_KILLS ?? 2);
const file = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

it(`${KILLS} kills of the browser lose no acknowledged write`, {
  timeout: (KILLS + 1) * 90_000,
}, async (context) => {
  context.skip(lacksBrowser('chromium'), 'no chromium');
  const entries = { page: file('kill-page.ts'), writer: file('kill-writer.ts') };
  const run = await BrowserRun.serve('chromium', entries);
  context.onTestFinished(() => run.close());
  const random = seededRandom(Number(process.env.DS_FIRST_SEED ?? 1));
  /** The last acknowledged batch of each store. */
  let acknowledged = [-1, -1];
  for (let kills = 0; ; kills += 1) {
    run.launch('/page');
    // The writer fails unless it finds all of these batches.
    const before = acknowledged;
    acknowledged = await run.next<number[]>();
    for (const [i, batch] of acknowledged.entries()) {
      expect(batch, `store ${i} after ${kills} kills`).toBeGreaterThan(before[i]!);
    }
    if (kills === KILLS) break;
    expect([await run.next(), await run.next()].sort()).toEqual([0, 1]);
    await sleep(random() * 200);
    await run.kill();
  }
  console.log(
    `${KILLS} kills; acknowledged batches of the LSM tree and the B+tree: ${acknowledged}`,
  );
});
