import { fileURLToPath } from 'node:url';
import { BROWSERS, BrowserRun, lacksBrowser } from '@ds/internal/browsers';
import { expect, it } from 'vitest';

it.for(BROWSERS)('reading JSON violates no strict policy in %s', async (name, context) => {
  context.skip(lacksBrowser(name), `no ${name}`);
  const page = fileURLToPath(new URL('strict-page.ts', import.meta.url));
  const run = await BrowserRun.serve(name, { page });
  context.onTestFinished(() => run.close());
  await run.launch('/page');
  expect(await run.next()).toEqual({ reads: 100, violations: ['inline'] });
});
