/**
 * The long run: `npm run soak -- storage-btree`. Each seed takes some hundred points, every one a
 * workload, a call to the disk and a fault; 50 consecutive seeds take all calls of one workload.
 * A store also lives long on real files, and a real process is killed again and again.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { sweep } from '@ds/sim/engines';
import { memoryInUse, soakWithKills } from '@ds/sim/kill-loop';
import { nodeFileSystem } from '@ds/storage/node';
import { longLife } from './endurance.ts';
import { killTrial } from './process/kill-trial.ts';
import { btreeEngine } from './simulation/btree-engine.ts';

/** The long life: some 700 MB are written beside 10,000 seeds, and as much less beside fewer. */
function long(seeds: number): { lives: number; keys: number; operations: number } {
  const size = Math.min(200_000, Math.max(5_000, 20 * seeds));
  return { lives: 30, keys: size, operations: size };
}

export async function run(options: SoakOptions): Promise<SoakResult> {
  const engine = btreeEngine();
  const folder = mkdtempSync(join(tmpdir(), 'btree-soak-'));
  const { firstSeed, seeds, signal } = options;
  const place = { fileSystem: nodeFileSystem(), directory: join(folder, 'long') };
  const watched = { memoryBytes: memoryInUse };
  try {
    const swept = await soak(options, async (seed) => {
      if (seed === firstSeed) await longLife({ ...place, ...long(seeds), seed, watched, signal });
      return sweep(engine, seed);
    });
    return await soakWithKills(swept, options, await killTrial(folder));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
