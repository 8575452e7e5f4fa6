/** The replicated journal under malformed commands, long deletions and snapshot restores. */
import { ByteWriter } from '@ds/storage/internal';
import { describe, expect, it } from 'vitest';
import type { JournalRecord } from '../../src/index.ts';
import { openReplicatedJournal } from '../../src/machine.ts';
import { encodeAppend, encodeOperation } from '../../src/replicated/commands.ts';
import { OneMember } from '../one-member.ts';

const noted = (count: number) =>
  Array.from({ length: count }, (_, i) => ({ type: 'n', id: `${i}` }));

async function readAll(pages: AsyncIterable<readonly JournalRecord[]>): Promise<JournalRecord[]> {
  const found: JournalRecord[] = [];
  for await (const page of pages) found.push(...page);
  return found;
}

describe('a replicated journal', () => {
  it('accepts no malformed command that would make it unreadable', async () => {
    const member = new OneMember();
    const write = { stream: 'a/1', records: [{ type: 'noted', data: 'text', id: 'one' }] };
    const sound = encodeAppend([write], 5);
    const before = [...member.range()].length;
    let refused = 0;
    for (let at = 0; at < sound.length; at += 1) {
      for (const byte of [0, 0x22, 0x24, 0x5d, 0x7f, 0xff]) {
        const spoiled = sound.slice();
        spoiled[at] = byte;
        const other = new OneMember();
        await other.apply(spoiled).catch(() => {
          refused += 1;
          expect([...other.range()].length).toBe(before);
        });
        // Every accepted command leaves the journal readable.
        await readAll(openReplicatedJournal(other.options).read());
      }
    }
    expect(refused).toBeGreaterThan(sound.length);
    const unknown = encodeOperation(['drop'] as never, 5);
    await expect(member.apply(unknown)).rejects.toThrow('unknown journal operation');
  });

  it.each([
    ['nested too deeply to be sent', 1, `${'['.repeat(10_000)}${']'.repeat(10_000)}`, 'deep'],
    ['with a number outside the range of JSON', 1, '1e999', 'Infinity'],
    ['with a count that exceeds the input', 2 ** 40, '1', 'unexpected end of data'],
  ])('rejects a record %s', async (_what, count, text, why) => {
    const writer = new ByteWriter();
    const name = new TextEncoder().encode('name');
    writer.u8(0);
    for (const number of [5, 1]) writer.varint(number);
    writer.prefixed(name);
    for (const number of [0, count]) writer.varint(number);
    writer.prefixed(name);
    writer.varint(0);
    writer.prefixed(new TextEncoder().encode(text));
    writer.prefixed(new Uint8Array(0));
    const member = new OneMember();
    await expect(member.apply(writer.copy())).rejects.toThrow(why);
    expect([...member.range()]).toEqual([]);
  });

  it('hides a deleted stream while it is being purged', async () => {
    const member = new OneMember();
    const journal = openReplicatedJournal(member.options);
    await journal.append([{ stream: 'a/1', records: noted(3_000) }]);
    await journal.append([{ stream: 'a/2', records: noted(1) }]);
    // The deleting client dies before the next step.
    await member.apply(encodeOperation(['delete', 'a/1'], 5));
    await journal.append([{ stream: 'a/1', records: noted(2) }]);
    for (const options of [{}, { category: 'a' }]) {
      const found = (await readAll(journal.read(options))).map(({ stream, type }) => stream + type);
      expect(found).toEqual(['a/2n', 'a/1$deleted', 'a/1n', 'a/1n']);
    }
    const held = [...member.range()].length;
    await journal.deleteStream('none');
    // The next deletion resumes the purge, which removes 3000 ids and their records.
    expect([...member.range()].length).toBeLessThan(held - 3_000);
    expect((await readAll(journal.read({ stream: 'a/1' }))).length).toBe(2);
  });

  it('delays reads while a snapshot is being restored', async () => {
    const member = new OneMember();
    const journal = openReplicatedJournal(member.options);
    await journal.append([{ stream: 'a/1', records: noted(1) }]);
    member.isRestoring = true;
    let isRead = false;
    const reading = readAll(journal.read()).then((all) => {
      isRead = true;
      return all.length;
    });
    await new Promise((resolve) => setImmediate(resolve));
    expect(isRead).toBe(false);
    member.isRestoring = false;
    await journal.append([{ stream: 'a/2', records: noted(1) }]);
    expect(await reading).toBe(2);
  });
});
