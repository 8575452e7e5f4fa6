/** The policies on requests of real programs: see the README of the data set for their sources. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { isDataRequired } from '@ds/internal/outside-data';
import { describe, expect, it } from 'vitest';
import { countHits } from '../../src/simulate.ts';
import { naiveHits } from './naive.ts';

const ROOT = fileURLToPath(new URL('../../../..', import.meta.url));
const FOLDER = join(resolve(ROOT, process.env.DS_DATA ?? '../shared/data'), 'cache-traces');
const present = existsSync(FOLDER) || isDataRequired;

/** Hit rates in per cent that other simulators found: OPT, LRU, ARC, S3-FIFO, W-TinyLFU of 1%. */
const KNOWN = [
  ['gli.trace.gz', 1_000, 53.13, 11.21, 21.31, 35.05, 49.61],
  ['multi3.trace.gz', 1_000, 56.28, 37.7, 44.41, 45.37, 50.7],
  ['loop.trace.gz', 500, 49.36, 0, 0, 0, 48.85],
  ['sprite.trace.gz', 600, 89.95, 83.19, 82.08, 83.3, 77.98],
  ['2_pools.trace.gz', 200, 56.43, 36.79, 50.37, 50.32, 50.4],
  ['cpp.trace.gz', 100, 82.51, 69.71, 77.04, 76.63, 77.24],
  ['web12.trace.xz', 300, 66.83, 49.01, 51.41, 53.36, 48.89],
  ['orm-busy.trace.xz', 1_250, 85.15, 79.6, 79.57, 79.16, 65.72],
] as const;

/**
 * The naive policies scan all entries per eviction, so their traces are truncated to this length.
 */
const NAIVELY = 50_000;

describe.skipIf(!present)('on the requests of real programs', () => {
  it.each(KNOWN)('%s with %i entries', (file, capacity, opt, lru, ...others) => {
    const requests = load(file);
    const rate = (policy: Parameters<typeof countHits>[0]): number =>
      (100 * countHits(policy, capacity, requests, () => 0.5)) / requests.length;
    expect(rate('lru')).toBeCloseTo(lru, 1);
    expect(rate('belady')).toBeCloseTo(opt, 1);
    const best = Math.max(lru, ...others);
    expect(rate('adaptive')).toBeGreaterThan(best - 1);
    if (file.startsWith('gli') || file.startsWith('multi3')) {
      expect(rate('adaptive')).toBeGreaterThan(0.9 * opt);
    }
  });

  it.each(KNOWN)('%s: as many hits as a naive policy has', (file, capacity) => {
    const requests = load(file).subarray(0, NAIVELY);
    for (const policy of ['lru', 'fifo', 'lfu', 'belady'] as const) {
      expect(countHits(policy, capacity, requests), policy).toBe(
        naiveHits(policy, capacity, requests),
      );
    }
  });
});

function load(file: string): Int32Array {
  const path = join(FOLDER, file);
  if (file.endsWith('.gz')) {
    const lines = gunzipSync(readFileSync(path)).toString('latin1').split('\n');
    return Int32Array.from(lines.filter((line) => /^\d/.test(line)).map(Number));
  }
  const { stdout, error } = spawnSync('xz', ['-dc', path], { maxBuffer: 2 ** 28 });
  if (error) throw error;
  const view = new DataView(stdout.buffer, stdout.byteOffset, stdout.length);
  return Int32Array.from({ length: stdout.length / 4 }, (_, i) => view.getInt32(4 * i));
}
