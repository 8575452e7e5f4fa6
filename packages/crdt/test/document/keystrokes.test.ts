/** The fast paths of a long text: streaks of keystrokes, the log's blocks, and the value's slices. */
import { seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { CONTINUES } from '../../src/document/history/commit-log.ts';
import { skipDeletions, skipTyping } from '../../src/document/history/keystrokes.ts';
import { ERASE, OperationReader, TYPE } from '../../src/document/history/operation.ts';
import { Document, text } from '../../src/document.ts';
import { ByteReader, ByteWriter } from '../../src/encoding/bytes.ts';
import { EventGraph } from '../../src/text/event-graph.ts';
import { readText, writeText } from '../../src/text/update.ts';

const schema = { note: text() };
const KEYS = ['a', ' ', 'é', '中', '😀', '\ufeff'];

function dice(seed: number): (sides: number) => number {
  const random = seededRandom(seed);
  return (sides) => Math.floor(random() * sides);
}

it.each([1, 2, 3])(
  'a history of streaks opens as its commits apply one by one (seed %i)',
  (seed) => {
    const below = dice(seed);
    const authors = [1, 70_000].map((replica) => new Document({ replica, schema }));
    const follower = new Document({ replica: 3, schema });
    for (let streak = 0; streak < 24; streak += 1) {
      const author = authors[below(2)]!;
      author.apply(follower.updateSince(author.version()));
      const direction = ['type', 'type', 'backspace', 'delete'][below(4)];
      let cursor = below(author.value.note.length + 1);
      for (let left = below(100); left > 0; left -= 1) {
        const key = KEYS[below(KEYS.length)]!;
        const update = author.change(({ note }) => {
          cursor = Math.min(cursor, note.length);
          if (direction === 'type') note.insert((cursor += key.length) - key.length, key);
          else if (direction === 'backspace' && cursor > 0) note.delete((cursor -= 1));
          else if (cursor < note.length) note.delete(cursor);
        });
        follower.apply(update);
      }
    }

    const opened = Document.load(follower.save(), { replica: 4, schema });
    expect([opened.value, opened.save()]).toEqual([follower.value, follower.save()]);

    // The parts start and end within the log's blocks.
    const reader = new Document({ replica: 5, schema });
    while (reader.updateSince().length < opened.updateSince().length) {
      const maxBytes = 1 + below(400);
      const part = opened.updateSince(reader.version(), maxBytes);
      expect(part).toEqual(follower.updateSince(reader.version(), maxBytes));
      reader.apply(part);
    }
    expect(reader.value).toEqual(follower.value);
  },
);

it('a streak takes only commits that the general decoder reads in the same way', () => {
  const below = dice(1);
  const graph = new EventGraph();
  graph.append(2, 4, []);
  graph.append(1, 4, [3]);
  const names = { graph, replica: 1, sequence: 4, start: 8 };
  const bytes = [0, 1, 1, 1, 2, 3, 4, 5, 6, 8, 10, 12, 0x80, 0xa9, 0xc0, 0xc3, 0xe0, 0xe4, 0xf0];
  const taken = { typed: 0, deleted: 0 };

  for (let trial = 0; trial < 20_000; trial += 1) {
    const rest = Array.from({ length: 1 + below(3) }, () => bytes[below(bytes.length)]!);
    const body = [0, ...(below(2) ? [TYPE, 2, 1] : [ERASE, 1]), ...rest];
    const frame = Uint8Array.of(
      4 * body.length + CONTINUES + (below(8) ? 0 : below(9) - 4),
      ...body,
    );
    const position = { offset: 0, event: 9 };
    const start = below(9);
    const range = { start, end: start + 1 };
    const value = skipTyping(frame, position);
    skipDeletions(frame, position, names, range);
    if (position.offset === 0) continue;

    const reader = new ByteReader(frame.subarray(0, position.offset), 2);
    const source = new OperationReader(reader, [], names);
    source.restart(9);
    const target = range.start < start ? range.start : range.end - 1;
    const expected = value
      ? { value, parent: 8 }
      : { ranges: [{ start: target, end: target + 1 }] };
    expect(source.readAll(), `${frame}`).toMatchObject([expected]);
    expect([frame[0]! % 4, source.missing, source.end]).toEqual([
      CONTINUES,
      undefined,
      position.event,
    ]);
    taken[value ? 'typed' : 'deleted'] += 1;
  }
  expect(Math.min(taken.typed, taken.deleted)).toBeGreaterThan(20);
});

it.each(['a', 'é', '\ufeff', '\ufffd', '\ud83d', '😀'])('a long paste keeps its %j', (key) => {
  for (const at of [0, 50, 100]) {
    const pasted = `${'x'.repeat(at)}${key}${'y'.repeat(100 - at)}`;
    const writer = new ByteWriter();
    writeText(writer, `${pasted}next`);
    const reader = new ByteReader(writer.view());
    expect([readText(reader, pasted.length), reader.remaining]).toEqual([pasted, 4]);
  }
});

it('a long paste with an invalid byte is rejected', () => {
  const reader = new ByteReader(new Uint8Array(100).fill(0x61).fill(0xff, 10, 11));
  expect(() => readText(reader, 100)).toThrow('invalid UTF-8');
});

it('the value of a long text follows its edits, also while it shrinks to a short one', () => {
  const below = dice(1);
  let expected = Array.from({ length: 13_000 }, (_, number) => `${number} `).join('');
  expect(expected.length).toBeGreaterThan(2 ** 16);
  const document = new Document({ replica: 1, schema });
  document.change(({ note }) => note.insert(0, expected));

  for (let edit = 0; edit < 400; edit += 1) {
    const at = below(expected.length);
    const deleted = Math.min(below(edit < 200 ? 3 : 80), expected.length - at);
    const inserted = `${edit}`.repeat(edit === 100 ? 500 : below(2));
    document.change(({ note }) => {
      note.delete(at, deleted);
      note.insert(at, inserted);
    });
    expected = expected.slice(0, at) + inserted + expected.slice(at + deleted);
    if (below(4) > 0) expect(document.value.note === expected, `after edit ${edit}`).toBe(true);
  }
  expect(expected.length).toBeLessThan(2 ** 16);
});
