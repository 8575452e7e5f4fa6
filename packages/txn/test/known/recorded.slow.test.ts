/** Replays random schedules whose results were recorded on PostgreSQL 15 at three levels. */
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { isDataRequired } from '@ds/internal/outside-data';
import { describe, expect, it } from 'vitest';
import { execute, type Level, parse, SERIALIZABLE, type State, serialOrder } from './schedule.ts';

interface Recorded {
  steps: unknown[];
  committed: number[];
  blocked: number[];
  final: State;
  serial: number[] | null;
}
type Row = { schedule: string } & Record<'rc' | 'rr' | 'ser', Recorded>;

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const folder = `${process.env.DS_DATA ?? `${root}../shared/data`}/transactions`;
const leftOut = !existsSync(folder) && !isDataRequired;

const allCommit = (row: Row, { committed }: { committed: number[] }) =>
  committed.length === row.schedule.match(/c/g)?.length;

describe.skipIf(leftOut).each(['points', 'ranges'])('the recorded schedules on %s', (name) => {
  async function replay(level: Level) {
    const file = gunzipSync(readFileSync(`${folder}/schedules-${name}.json.gz`));
    const { initial, rows } = JSON.parse(file.toString()) as { initial: State; rows: Row[] };
    const results = [];
    for (const row of rows) {
      const steps = parse(row.schedule);
      const outcome = await execute(initial, steps, () => level);
      results.push({ row, outcome, order: serialOrder(initial, steps, outcome) });
    }
    return results;
  }

  it.each(SERIALIZABLE)('have a serial order at %s', async (level) => {
    const results = await replay(level);
    const harmless = results.filter(({ row }) => allCommit(row, row.rr) && row.rr.serial);
    const needless = harmless.filter(({ row, outcome }) => !allCommit(row, outcome));
    console.log(
      `${name}, ${level}: ${results.length} schedules,`,
      `${results.filter(({ row, outcome }) => !allCommit(row, outcome)).length} with an abort;`,
      `${needless.length} of ${harmless.length} harmless ones abort`,
      `(PostgreSQL: ${harmless.filter(({ row }) => !allCommit(row, row.ser)).length})`,
    );
    expect(results.filter(({ order }) => !order).map(({ row }) => row.schedule)).toEqual([]);
    expect(results.every(({ outcome }) => outcome.committed.length > 0)).toBe(true);
    expect(harmless.length).toBeGreaterThan(0);
    if (level !== 'two-phase-locking') expect(needless.map(({ row }) => row.schedule)).toEqual([]);
  });

  it.each([
    ['read-committed', 'rc'],
    ['snapshot', 'rr'],
  ] as const)('read as on PostgreSQL at %s, unless it blocked or aborted', async (level, field) => {
    const results = (await replay(level)).filter(
      ({ row }) => allCommit(row, row[field]) && row[field].blocked.length === 0,
    );
    let aborts = 0;
    for (const { row, outcome, order } of results) {
      const answers = outcome.answers.map((answer) =>
        Array.isArray(answer) ? answer.map(([key, value]) => [Number(key), value]) : answer,
      );
      const recorded = row[field];
      const expected = recorded.steps.map((answer) => (answer === 'ok' ? undefined : answer));
      expect(answers, row.schedule).toEqual(expected);
      if (level === 'snapshot' && !allCommit(row, outcome)) {
        // To PostgreSQL a put after a concurrent delete inserts a new row. Here both write one key.
        for (const txn of Object.keys(outcome.aborted)) {
          const puts = [...row.schedule.matchAll(new RegExp(`${txn}p(\\d)`, 'g'))];
          const deletes = outcome.committed.flatMap((other) =>
            puts.map((put) => `${other}d${put[1]}`),
          );
          expect(
            deletes.some((step) => row.schedule.includes(step)),
            row.schedule,
          ).toBe(true);
        }
        aborts++;
        continue;
      }
      expect(outcome.aborted, row.schedule).toEqual({});
      expect(outcome.final, row.schedule).toEqual(recorded.final);
      // This also checks the search that the other tests rely on.
      expect(order !== undefined, row.schedule).toBe(recorded.serial !== null);
    }
    console.log(`${name}, ${level}: ${results.length} compared, ${aborts} with an abort`);
    expect(results.length).toBeGreaterThan(0);
  });
});
