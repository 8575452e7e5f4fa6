/**
 * The whole store in the simulator, for as many seeds as fit into about a minute on two cores;
 * `DS_SEEDS=10` takes ten times as many, `DS_FIRST_SEED` sets the first, `DS_SEED` replays one.
 */
import { describe, expect, it } from 'vitest';
import { buildPrograms, Program, removePrograms } from '../process/programs.ts';
import { runStore } from './run-store.ts';

const { DS_SEED: ONE, DS_SEEDS = '1', DS_FIRST_SEED } = process.env;
const SEEDS = Math.ceil(80 * Number(DS_SEEDS));
const first = Number(ONE ?? DS_FIRST_SEED ?? 1);

describe('the whole store under faults', () => {
  const seeds = Array.from({ length: ONE === undefined ? SEEDS : 1 }, (_, i) => first + i);
  it(`is linearizable, loses nothing and recovers: ${seeds.length} seeds`, async () => {
    for (const seed of seeds) {
      const { failure } = await runStore({ seed });
      const replay = `replay: DS_SEED=${seed} npx vitest run apps/kv-store/test/simulation`;
      expect(failure, `${failure}\n${replay}`).toBeUndefined();
    }
  }, 3_600_000);

  it('a seed reproduces its run', async () => {
    for (const seed of [1, 2, 3]) {
      const [one, two] = [await runStore({ seed }), await runStore({ seed })];
      expect(two.traceHash).toBe(one.traceHash);
      expect(two.counts).toEqual(one.counts);
    }
    expect((await runStore({ seed: 1 })).traceHash).not.toBe(
      (await runStore({ seed: 2 })).traceHash,
    );
  });

  it('a seed reproduces its run in another process, and another seed differs', async () => {
    await buildPrograms();
    const elsewhere = await new Program('trace-hash', ['1']).ended;
    const [one, two] = [await runStore({ seed: 1 }), await runStore({ seed: 2 })];
    removePrograms();
    expect(elsewhere).toMatchObject({ code: 0, out: `${one.traceHash}\n` });
    expect(two.traceHash).not.toBe(one.traceHash);
  });
});
