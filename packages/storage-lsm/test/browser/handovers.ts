/** Runs handover-page.ts, and checks its audit. */
import { fileURLToPath } from 'node:url';
import { type BrowserName, BrowserRun, lacksBrowser } from '@ds/internal/browsers';
import { expect, type TestContext } from 'vitest';

const file = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

const PREFERENCES = {
  // A process for each tab, so that a crash ends only one.
  'dom.ipc.processCount.webIsolated': 64,
  'dom.allow_scripts_to_close_windows': true,
};

export async function expectHandovers(
  context: TestContext,
  browser: BrowserName,
  store: 'btree' | 'lsm',
  handovers: number,
): Promise<void> {
  context.skip(lacksBrowser(browser) || process.platform !== 'linux', `no ${browser} on Linux`);
  const run = await BrowserRun.serve(browser, {
    page: file('handover-page.ts'),
    writer: file('writer-page.ts'),
    counting: file('counting-worker.ts'),
  });
  context.onTestFinished(() => run.close());
  const page = `/page?store=${store}&handovers=${handovers}`;
  // Firefox keeps a tab that a script opens in that script's process, so its tabs wait from the start.
  const writers = Array.from(
    { length: 3 + (2 * handovers) / 3 },
    (_, i) => `/writer?${store}&${i}`,
  );
  run.launch(browser === 'firefox' ? [`${page}&preopened`, ...writers] : page, PREFERENCES);
  type Audit = { acknowledged: number; restored: number };
  let audit = await run.next<Audit | 'crash'>();
  for (; audit === 'crash'; audit = await run.next()) await run.crashTabWithOpenFiles();
  await context.annotate(JSON.stringify(audit));
  expect(audit).toMatchObject({ lost: [], repeated: [] });
  expect(audit.acknowledged).toBeGreaterThan(handovers * 4);
  // Firefox does not cache a page that uses Web Locks.
  if (browser === 'chromium') expect(audit.restored).toBeGreaterThan(0);
}
