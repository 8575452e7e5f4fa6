/** Conformance tests for checkpoints and retention: rules 8 and 9 of the port. */
import type { Journal } from '../journal.ts';
import { count, type RuleTest, readAll, rejection } from './rule-test.ts';

/** Appends `length` records, numbered from 1, and returns their positions. */
async function append(
  journal: Journal<unknown>,
  stream: string,
  length: number,
): Promise<number[]> {
  const records = count(length).map((data) => ({ type: 'noted', data, id: `${data}` }));
  await journal.append([{ stream, records }]);
  return (await readAll(journal, { stream })).map(({ position }) => position);
}

export const consumerRules: readonly RuleTest[] = [
  {
    title: 'rule 9: a checkpoint moves by compare-and-set',
    async run({ journal, expect }) {
      const positions = await append(journal, 'a/1', 3);
      const [first = 0, second = 0] = positions;
      expect(await journal.checkpoint('mailer')).toBe(0);
      await journal.moveCheckpoint('mailer', { from: 0, to: first });
      expect(await rejection(journal.moveCheckpoint('mailer', { from: 0, to: second }))).toBe(
        'JOURNAL_CONFLICT',
      );
      const both = count(2).map(() =>
        journal.moveCheckpoint('mailer', { from: first, to: second }),
      );
      expect((await Promise.all(both.map(rejection))).sort()).toEqual(['JOURNAL_CONFLICT', 'none']);
      expect(await journal.checkpoint('mailer')).toBe(second);
      expect(await journal.checkpoint('other')).toBe(0);
      const beyond = journal.moveCheckpoint('mailer', { from: second, to: second + 1_000 });
      expect(await rejection(beyond)).toBe('RangeError');
      await journal.moveCheckpoint('mailer', { from: second, to: 0 });
      expect(await journal.checkpoint('mailer')).toBe(0);
    },
  },
  {
    title: 'rule 9: a checkpoint and user data commit atomically',
    needs: ['add'],
    async run({ journal, expect, add, number }) {
      const [first = 0, second = 0] = await append(journal, 'a/1', 2);
      const move = (from: number, to: number): Promise<string> =>
        rejection(journal.moveCheckpoint('sum', { from, to }, { with: (tx) => add(tx, 'sum', 1) }));
      const ends = await Promise.all([move(0, first), move(0, second), move(0, first)]);
      expect(ends.sort()).toEqual(['JOURNAL_CONFLICT', 'JOURNAL_CONFLICT', 'none']);
      expect(await number('sum')).toBe(1);
    },
  },
  {
    title: 'rule 9: a checkpoint survives power loss',
    needs: ['crash'],
    async run({ journal, expect, crash }) {
      const [first = 0] = await append(journal, 'a/1', 2);
      await journal.moveCheckpoint('mailer', { from: 0, to: first });
      expect(await (await crash()).checkpoint('mailer')).toBe(first);
    },
  },
  {
    title: 'rule 9: retention removes the oldest records, but none that a consumer has yet to read',
    async run({ journal, expect }) {
      const positions = await append(journal, 'a/1', 100);
      await append(journal, 'a/2', 20);
      const versions = async (): Promise<number[]> =>
        (await readAll(journal, { stream: 'a/1' })).map(({ version }) => version);
      await journal.moveCheckpoint('slow', { from: 0, to: positions[29]! });
      // This consumer reads another category and must not block retention.
      await journal.moveCheckpoint('idle', { from: 0, to: positions[0]!, category: 'b' });
      expect(await journal.retain('a/1', { maxRecords: 40 })).toBe(30);
      expect(await versions()).toEqual(count(100).slice(30));
      await journal.moveCheckpoint('slow', { from: positions[29]!, to: positions[99]! });
      expect(await journal.retain('a/1', { maxRecords: 40 })).toBe(30);
      expect(await versions()).toEqual(count(100).slice(60));
      expect(await journal.retain('a/1', { maxAgeMs: 1e12 })).toBe(0);
      expect(await journal.retain('a/1', { fromVersion: 61 })).toBe(0);
      expect(await journal.retain('a/1', { fromVersion: 63 })).toBe(2);
      expect(await versions()).toEqual(count(100).slice(62));
      expect(await journal.retain('a/1', { maxBytes: 0 })).toBe(37);
      expect(await versions()).toEqual([100]);
      expect(await journal.head('a/1')).toBe(100);
      expect(await journal.retain('none', { maxRecords: 1 })).toBe(0);
      const write = { stream: 'a/1', records: [{ type: 'noted' }], expectedVersion: 100 };
      expect((await journal.append([write])).versions).toEqual([101]);
      expect((await readAll(journal, { category: 'a' })).length).toBe(22);
      expect((await readAll(journal)).length).toBe(22);
    },
  },
  {
    title: 'rule 9: retention by bytes keeps the records that fit, and is idempotent',
    async run({ journal, expect }) {
      const records = count(20).map(() => ({ type: 'noted', data: 'x'.repeat(1_000) }));
      const retain = (): Promise<number> => journal.retain('a', { maxBytes: 10_500 });
      await journal.append([{ stream: 'a', records }]);
      expect(await retain()).toBe(10);
      expect(await retain()).toBe(0);
      await journal.append([{ stream: 'a', records: records.slice(0, 3) }]);
      expect(await retain()).toBe(3);
    },
  },
  {
    title: 'rule 5: an id is deduplicated for as long as its record is retained',
    async run({ journal, expect }) {
      const add = async (id: string): Promise<number> => {
        return (await journal.append([{ stream: 'a', records: [{ type: 'noted', id }] }])).added;
      };
      for (const id of ['x', 'y', 'z']) expect(await add(id)).toBe(1);
      await journal.retain('a', { maxRecords: 2 });
      expect(await add('y')).toBe(0);
      expect(await add('x')).toBe(1);
      await journal.deleteStream('a');
      expect(await add('y')).toBe(1);
    },
  },
  {
    title: 'rule 9: retention and deletion run concurrently with appends',
    async run({ journal, expect }) {
      const write = (stream: string) => [{ stream, records: [{ type: 'noted' }] }];
      for (let round = 1; round <= 6; round += 1) {
        await append(journal, 'a/3', 40);
        const steps = count(40).flatMap((i) => [
          ...(i % 10 === 0 ? [journal.retain('a/1', { maxRecords: 5 })] : []),
          ...(i === 20 ? [journal.deleteStream('a/3')] : []),
          journal.append(write('a/1')),
          journal.append(write('a/2')),
        ]);
        await Promise.all(steps);
        await journal.retain('a/1', { maxRecords: 10 });
        const [first, second] = [
          await readAll(journal, { stream: 'a/1' }),
          await readAll(journal, { stream: 'a/2' }),
        ];
        expect(first.length >= 5 && first.length <= 10).toBe(true);
        expect(first.map(({ version }) => version)).toEqual(count(40 * round).slice(-first.length));
        expect(second.map(({ version }) => version)).toEqual(count(40 * round));
        const kept = [...first, ...second].map(({ position }) => position).sort((a, b) => a - b);
        const both = (await readAll(journal, { category: 'a' })).filter(({ stream }) => {
          return stream !== 'a/3';
        });
        expect(both.map(({ position }) => position)).toEqual(kept);
      }
    },
  },
  {
    title: 'rule 8: a reader that fell behind retention gets an error',
    async run({ journal, expect }) {
      const positions = await append(journal, 'a/1', 10);
      await journal.retain('a/1', { maxRecords: 5 });
      // Deleting another stream must not affect the reader.
      await append(journal, 'a/2', 3);
      await journal.deleteStream('a/2');
      for (const options of [{}, { category: 'a' }]) {
        const early = readAll(journal, { ...options, after: positions[3]! });
        expect(await rejection(early)).toBe('JOURNAL_REMOVED');
        expect((await readAll(journal, { ...options, after: positions[4]! })).length).toBe(6);
        expect((await readAll(journal, options)).length).toBe(6);
      }
      expect(await rejection(readAll(journal, { stream: 'a/1', after: 4 }))).toBe(
        'JOURNAL_REMOVED',
      );
      expect((await readAll(journal, { stream: 'a/1', after: 5 })).length).toBe(5);
    },
  },
];
