/** The longest turns of the event loop during a random load of `--records` in batches of 100. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { RunContext } from '../bench.ts';
import { openOurs } from './opener.ts';
import { Records } from './records.ts';

const BATCH_PUTS = 100;

export async function stalls({ settings }: RunContext): Promise<object> {
  const records = new Records(Number(settings.records));
  const directory = mkdtempSync(join(tmpdir(), 'bench-stalls-'));
  const delays = monitorEventLoopDelay({ resolution: 1 });
  try {
    const engine = await openOurs(directory);
    delays.enable();
    for (const batch of records.batches('random', BATCH_PUTS)) await engine.load(batch);
    delays.disable();
    await engine.close();
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  return {
    package: 'storage-lsm',
    date: new Date().toISOString(),
    records: records.count,
    p99Ms: delays.percentile(99) / 1e6,
    longestMs: delays.max / 1e6,
  };
}
