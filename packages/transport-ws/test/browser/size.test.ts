/** Bundle size budget of the browser entry. */
import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { bundle } from '../support/bundle.ts';

const BUDGET_BYTES = 11_600;

it(`the browser entry is at most ${BUDGET_BYTES} bytes, minified and gzipped`, async () => {
  const { code, complaints } = await bundle(
    `import { openBrowserTransport } from '@ds/transport-ws/browser';
     globalThis.open = openBrowserTransport;`,
  );
  const bytes = gzipSync(code, { level: 9 }).length;
  console.log(
    `@ds/transport-ws/browser: ${bytes} bytes minified and zipped (${code.length} plain)`,
  );
  expect(complaints).toEqual([]);
  expect(bytes).toBeLessThanOrEqual(BUDGET_BYTES);
  expect(bytes).toBeGreaterThan(BUDGET_BYTES / 4);
});
