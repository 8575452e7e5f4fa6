import { fileURLToPath } from 'node:url';
import { BROWSERS, BrowserRun, lacksBrowser } from '@ds/internal/browsers';
import { expect, it } from 'vitest';

it.for(BROWSERS)(
  'a counter that three tabs update through handovers, links and Back is exact, in %s',
  { timeout: 280_000 },
  async (name, context) => {
    context.skip(lacksBrowser(name), `no ${name}`);
    const counter = fileURLToPath(new URL('counter-page.ts', import.meta.url));
    const run = await BrowserRun.serve(name, { counter });
    context.onTestFinished(() => run.close());
    run.launch('/counter');
    const tabs: Record<string, string>[] = [await run.next(), await run.next(), await run.next()];
    await context.annotate(JSON.stringify(tabs));
    const all = (field: string): number[] => tabs.map((tab) => Number(tab[field] ?? 0));
    const sum = (field: string): number => all(field).reduce((a, b) => a + b);
    expect(Math.max(...all('total'))).toBe(sum('applied'));
    expect(sum('attempts')).toBeGreaterThan(sum('applied') + sum('trips'));
    expect(sum('hosted')).toBeGreaterThan(1);
    // Firefox does not cache a page that uses Web Locks.
    if (name === 'chromium') expect(sum('restored')).toBeGreaterThan(0);
  },
);
