/** Runs page/workload.ts for one library in a fresh Chromium, and prints its report. */
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { BrowserRun } from '@ds/internal/browsers';
import type { RoundReport } from '../bench.ts';

export const PAGE: string = fileURLToPath(import.meta.url).replace(
  /[/\\](dist|src)[/\\].*$/,
  '/src/storage-tabs/page',
);
const text = { type: 'string' } as const;

export function readSettings(): Record<string, string> {
  const { values } = parseArgs({ options: { records: text, engine: text, tab: text } });
  return values as Record<string, string>;
}

/** `library` is the file that the page imports. */
export async function measureInChromium(
  subject: string,
  about: Omit<RoundReport, 'figures'>,
  library: string,
  page = `${PAGE}/workload.ts`,
): Promise<void> {
  const run = await BrowserRun.serve('chromium', { page, library });
  try {
    run.launch(`/page?${new URLSearchParams({ ...readSettings(), subject })}`);
    console.log(JSON.stringify({ ...about, figures: await run.next() }));
  } finally {
    await run.close();
  }
}
