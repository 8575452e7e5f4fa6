// Runs before every test file, and seeds its randomness, so that a commit always gets the same cases.
import { createHash } from 'node:crypto';
import { flushCompileCache } from 'node:module';
import { relative } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, beforeEach, expect } from 'vitest';
import { ROOT } from '../setup/workspace.mjs';
import { takeCpuMs } from './cpu-time.ts';

const { DS_SEED, DS_FIRST_SEED } = process.env;
const seed = Number(DS_SEED || DS_FIRST_SEED);
fc.configureGlobal({ seed });

// `Math.random` is the default source of election timeouts and jitter, so a test on a manual clock
// is repeatable only if it is seeded too. Each test has its own sequence, whatever ran before it.
// The generator is Chris Doty-Humphrey's sfc32, from PractRand.
let [a, b, c, counter] = [0, 0, 0, 0];

Math.random = (): number => {
  const sum = (a + b + counter) | 0;
  counter = (counter + 1) | 0;
  a = b ^ (b >>> 9);
  b = (c + (c << 3)) | 0;
  c = (((c << 21) | (c >>> 11)) + sum) | 0;
  return (sum >>> 0) / 2 ** 32;
};

function reseed(scope: string): void {
  const digest = createHash('sha256').update(`${seed} ${scope}`).digest();
  [a, b, c] = [digest.readInt32LE(0), digest.readInt32LE(4), digest.readInt32LE(8)];
  counter = 1;
}

reseed(relative(ROOT, expect.getState().testPath ?? ''));
beforeEach(({ task }) => reseed(task.id));
// vitest kills its workers, which would otherwise write the cache only when they exit.
afterAll(() => flushCompileCache());
// biome-ignore lint/correctness/noEmptyPattern: vitest requires a pattern for the fixtures
afterAll(({}, file) => void Object.assign(file.meta, { cpuMs: takeCpuMs() }));
