import { fileURLToPath } from 'node:url';
import { BROWSERS, BrowserRun, lacksBrowser } from '@ds/internal/browsers';
import { expect, it } from 'vitest';

it.for(BROWSERS)(
  'a shared store recovers from a full quota, and ends at a logout, in %s',
  { timeout: 280_000 },
  async (name, context) => {
    context.skip(lacksBrowser(name), `no ${name}`);
    const life = fileURLToPath(new URL('life-page.ts', import.meta.url));
    const run = await BrowserRun.serve(name, { life });
    context.onTestFinished(() => run.close());
    await run.launchWithQuota('/life', 14 * 2 ** 20);
    expect(await run.next()).toEqual({
      refusal: 'STORAGE_FULL',
      afterDeleting: 'ok',
      afterClearing: ['STORAGE_CLEARED', 'STORAGE_CLEARED', 'STORAGE_CLEARED'],
      type: 'reset',
      keys: [],
      removal: 'ok',
      withoutWorker: 'STORAGE_UNSUPPORTED',
      locksWhilePrerendering: 0,
      besideBlockedTab: 'ok',
      withNewPage: [false, false, false, false],
      afterLosingWorkerFile: ['ok', 'ok', 3],
    });
  },
);
