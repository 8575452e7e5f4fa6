/** Kills Chromium during writes. `DS_KILLS=200` sets the number of kills. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { BrowserRun, lacksBrowser } from '@ds/internal/browsers';
import { seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';

const KILLS = Number(process.env.DS_KILLS ?? 2);
const file = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

it(`${KILLS} kills of the browser lose no durable write`, {
  timeout: (KILLS + 1) * 90_000,
}, async (context) => {
  context.skip(lacksBrowser('chromium'), 'no chromium');
  const entries = { page: file('kill-page.ts'), writer: file('kill-writer.ts') };
  const run = await BrowserRun.serve('chromium', entries);
  context.onTestFinished(() => run.close());
  const random = seededRandom(1);
  /** The last acknowledged batch of each store. */
  let acknowledged = [0, 0];
  for (let kills = 0; ; kills += 1) {
    run.launch('/page');
    const recovered = await run.next<number[]>();
    for (const [i, batch] of acknowledged.entries()) {
      expect(recovered[i], `store ${i} after ${kills} kills`).toBeGreaterThanOrEqual(batch);
    }
    if (kills === KILLS) break;
    const reports = [await run.next<number[]>(), await run.next<number[]>()];
    await sleep(random() * 200);
    reports.push(...(await run.kill<number[]>()));
    acknowledged = acknowledged.map((_, i) => Math.max(...reports.map((each) => each[i]!)));
  }
  expect(Math.min(...acknowledged)).toBeGreaterThanOrEqual(KILLS);
});
