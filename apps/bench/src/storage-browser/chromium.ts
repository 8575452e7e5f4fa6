/** Runs one subject of page/subjects.ts in a worker of a fresh Chromium, and prints its report. */
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { BrowserRun } from '@ds/internal/browsers';
import type { RoundReport } from '../bench.ts';

export const PAGE: string = fileURLToPath(import.meta.url).replace(
  /[/\\](dist|src)[/\\].*$/,
  '/src/storage-browser/page',
);

interface Files {
  readonly entries?: Record<string, string>;
  readonly assets?: Record<string, Uint8Array>;
}

export async function measureInChromium(
  subject: string,
  about: Omit<RoundReport, 'figures'>,
  { entries, assets }: Files = {},
): Promise<void> {
  const { records } = parseArgs({ options: { records: { type: 'string' } } }).values;
  const own = { page: `${PAGE}/page.ts`, workload: `${PAGE}/workload.ts` };
  const run = await BrowserRun.serve('chromium', { ...own, ...entries }, assets);
  try {
    run.launch(`/page?subject=${subject}&records=${records}`);
    console.log(JSON.stringify({ ...about, figures: await run.next() }));
  } finally {
    await run.close();
  }
}
