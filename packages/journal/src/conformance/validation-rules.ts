/** Conformance tests for validation and closing: rules 10 and 11 of the port. */
import type { ReadOptions, StreamWrite } from '../journal.ts';
import { count, type RuleTest, readAll, rejection } from './rule-test.ts';

const good = { type: 'noted', data: { a: 1 }, id: 'x' };

/** Each has one defect. The valid write that precedes it must not be appended either. */
const BAD_WRITES: readonly object[] = [
  { records: [good] },
  { stream: '', records: [good] },
  { stream: 'a\0b', records: [good] },
  { stream: 'a\ud800', records: [good] },
  { stream: 'ü'.repeat(129), records: [good] },
  { stream: 'good', records: [good] },
  { stream: 'a' },
  { stream: 'a', records: good },
  { stream: 'a', records: [good], expectedVersion: -1 },
  { stream: 'a', records: [good], expectedVersion: 'none' },
  { stream: 'a', records: [good], version: 1 },
  { stream: 'a', records: [good, {}] },
  { stream: 'a', records: [{ type: '' }] },
  { stream: 'a', records: [{ type: '$deleted' }] },
  { stream: 'a', records: [{ type: 'x'.repeat(129) }] },
  { stream: 'a', records: [{ type: 'x', id: '' }] },
  { stream: 'a', records: [{ type: 'x', id: 7 }] },
  { stream: 'a', records: [{ type: 'x', body: 7 }] },
  { stream: 'a', records: [{ type: 'x', metadata: 'm' }] },
  { stream: 'a', records: [{ type: 'x', metadata: { at: new Date(0) } }] },
  ...[Number.NaN, 1n, new Date(0), new Map(), () => {}, [undefined], { a: { b: [new Set()] } }].map(
    (data) => ({ stream: 'a', records: [{ type: 'x', data }] }),
  ),
];

const BAD_READINGS: readonly object[] = [
  { stream: 'a', category: 'a' },
  { stream: '' },
  { category: 'a/' },
  { after: -1 },
  { after: 1.5 },
  { limit: 0 },
  { sinceMs: Number.NaN },
  { sinceMs: 1, after: 1 },
  { follow: true, reverse: true },
  { follow: true, before: 9 },
  { from: 1 },
];

/** Four times the default size of a transport's message. */
const LARGE_APPEND_BYTES = 4 * 2 ** 20;
/** How closely the search for a journal's limit approaches it. */
const LIMIT_PRECISION_BYTES = 16;

export const validationRules: readonly RuleTest[] = [
  {
    title: 'rule 10: invalid input is rejected and changes nothing',
    async run({ journal, expect }) {
      for (const bad of BAD_WRITES) {
        const writes = [{ stream: 'good', records: [good] }, bad] as StreamWrite[];
        const end = await rejection(journal.append(writes));
        expect([end === 'TypeError' || end === 'RangeError', bad]).toEqual([true, bad]);
      }
      for (const bad of BAD_READINGS) {
        const read = async (): Promise<unknown> => readAll(journal, bad as ReadOptions);
        expect(/^(Type|Range)Error$/.test(await rejection(read()))).toBe(true);
      }
      expect(await readAll(journal)).toEqual([]);
    },
  },
  {
    title: 'rule 10: a large append is stored whole, or else is a RangeError and changes nothing',
    async run({ journal, expect }) {
      const isStored = async (bytes: number): Promise<boolean> => {
        const stream = `large/${bytes}`;
        const record = { type: 'noted', data: new Uint8Array(bytes / 4) };
        const append = journal.append([{ stream, records: count(4).map(() => record) }]);
        const end = await append.then(
          () => 'stored',
          (error: Error) => error.name,
        );
        const found = [bytes, end, await journal.head(stream)];
        expect(found).toEqual(end === 'stored' ? [bytes, end, 4] : [bytes, 'RangeError', 0]);
        return end === 'stored';
      };

      // Several layers may have limits that differ only by a header, so bisect down to the lowest.
      let fits = 0;
      let exceeds = LARGE_APPEND_BYTES;
      if (await isStored(exceeds)) return;
      while (exceeds - fits > LIMIT_PRECISION_BYTES) {
        const middle = (fits + exceeds) / 2;
        if (await isStored(middle)) fits = middle;
        else exceeds = middle;
      }
    },
  },
  {
    title: 'rule 10: names that differ in one character, even an invisible one, are distinct',
    async run({ journal, expect }) {
      const names = ['a', '\ufeffa', 'a\ufeff', '\u200ba'];
      for (const stream of names) {
        await journal.append([{ stream, records: [{ type: stream, id: stream, data: stream }] }]);
      }
      const read = await readAll(journal);
      expect(read.map(({ stream, type, id, data }) => [stream, type, id, data])).toEqual(
        names.map((name) => [name, name, name, name]),
      );
      await journal.deleteStream('a');
      expect(await Promise.all(names.slice(1).map((name) => journal.head(name)))).toEqual([
        1, 1, 1,
      ]);
    },
  },
  {
    title: 'rule 10: mutating the arguments after the call does not affect the append',
    async run({ journal, expect }) {
      const data = { list: [1] };
      const bytes = Uint8Array.of(1);
      const records = [
        { type: 'noted', data },
        { type: 'noted', data: bytes },
      ];
      const pending = journal.append([{ stream: 'a', records }]);
      data.list.push(2);
      bytes[0] = 2;
      records.pop();
      await pending;
      const read = (await readAll(journal)).map((record) => record.data);
      expect(read).toEqual([{ list: [1] }, Uint8Array.of(1)]);
    },
  },
  {
    title: 'rule 11: close lets in-flight appends finish and ends waiting readers',
    async run({ journal, expect, soon }) {
      const write = { stream: 'a', records: [good] };
      const waiting = rejection(readAll(journal, { category: 'none', follow: true }));
      const pending = count(20).map((i) =>
        rejection(journal.append([{ stream: `s/${i}`, records: [good] }])),
      );
      await Promise.all([journal.close(), journal.close()]);
      expect(await soon(Promise.all(pending))).toEqual(count(20).map(() => 'none'));
      expect(await soon(waiting)).toBe('JOURNAL_CLOSED');
      expect(await rejection(journal.append([write]))).toBe('JOURNAL_CLOSED');
      expect(await rejection(journal.head('a'))).toBe('JOURNAL_CLOSED');
      expect(await rejection(journal.deleteStream('a'))).toBe('JOURNAL_CLOSED');
      const read = async (): Promise<unknown> => readAll(journal);
      expect(await rejection(read())).toBe('JOURNAL_CLOSED');
      await journal.close();
    },
  },
];
