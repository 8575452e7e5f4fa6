import { fileURLToPath } from 'node:url';
import { BROWSERS, BrowserRun, lacksBrowser } from '@ds/internal/browsers';
import { expect, it } from 'vitest';

const file = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

it.for(BROWSERS)('the disk obeys the rules in %s', { timeout: 240_000 }, async (name, context) => {
  context.skip(lacksBrowser(name), `no ${name}`);
  const entries = {
    page: file('suite-page.ts'),
    worker: file('suite-worker.ts'),
    leaving: file('leaving-page.ts'),
  };
  const run = await BrowserRun.serve(name, entries);
  context.onTestFinished(() => run.close());
  await run.launchWithQuota('/page', 32 * 2 ** 20);
  expect(await run.next()).toEqual({
    code: 'STORAGE_UNSUPPORTED',
    message: expect.stringContaining('new Worker('),
  });
  const results = await run.next<{ title: string; error?: string }[]>();
  expect(results.filter(({ error }) => error !== undefined)).toEqual([]);
  expect(results.length).toBeGreaterThan(25);
});
