/** Bundle size budget of the browser entry. */
import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { bundle } from '../support/bundle.ts';

const BUDGET_BYTES = 14_500;
/** Server-sent events and long polling, which only a client that needs them downloads. */
const FALLBACKS_BUDGET_BYTES = 2_000;

it(`the browser entry is at most ${BUDGET_BYTES} bytes, minified and gzipped`, async () => {
  const { code, lazy, complaints } = await bundle(
    `import { openBrowserTransport } from '@ds/transport-ws/browser';
     globalThis.open = openBrowserTransport;`,
  );
  const bytes = gzipSync(code, { level: 9 }).length;
  const fallbackBytes = gzipSync([...lazy.values()].join(''), { level: 9 }).length;
  console.log(
    `@ds/transport-ws/browser: ${bytes} bytes minified and zipped (${fallbackBytes} on demand)`,
  );
  expect([lazy.size, code.includes('ds-request')]).toEqual([1, false]);
  expect(fallbackBytes).toBeLessThanOrEqual(FALLBACKS_BUDGET_BYTES);
  expect(complaints).toEqual([]);
  expect(bytes).toBeLessThanOrEqual(BUDGET_BYTES);
  expect(bytes).toBeGreaterThan(BUDGET_BYTES / 4);
});
