import { fileURLToPath } from 'node:url';
import { BROWSERS, BrowserRun, lacksBrowser } from '@ds/internal/browsers';
import { expect, it } from 'vitest';

it.for(BROWSERS)(
  'a worker builds an index and expires a record in both engines, in %s',
  { timeout: 280_000 },
  async (name, context) => {
    context.skip(lacksBrowser(name), `no ${name}`);
    const tables = fileURLToPath(new URL('tables-page.ts', import.meta.url));
    const run = await BrowserRun.serve(name, { tables });
    context.onTestFinished(() => run.close());
    run.launch('/tables');
    const result = { found: 299, expired: [5] };
    expect(await run.next()).toEqual([result, result]);
  },
);
