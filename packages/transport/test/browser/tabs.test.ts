import { fileURLToPath } from 'node:url';
import { BROWSERS, BrowserRun, lacksBrowser } from '@ds/internal/browsers';
import { expect, it } from 'vitest';

const file = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

it.for(BROWSERS)(
  'tabs and workers obey every rule in %s',
  { timeout: 240_000 },
  async (name, context) => {
    context.skip(lacksBrowser(name), `no ${name}`);
    const entries = {
      suite: file('suite-page.ts'),
      echo: file('echo-page.ts'),
      leaving: file('leaving-page.ts'),
    };
    const run = await BrowserRun.serve(name, entries);
    context.onTestFinished(() => run.close());
    run.launch('/suite');
    const results = await run.next<{ title: string; error?: string }[]>();
    expect(results.filter(({ error }) => error !== undefined)).toEqual([]);
    expect(results.length).toBeGreaterThan(20);
  },
);
