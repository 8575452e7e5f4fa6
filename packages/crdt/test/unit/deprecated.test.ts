import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it, vi } from 'vitest';
import { type KeptDocument, openDocument } from '../../src/browser.ts';
import * as fields from '../../src/document.ts';
import { forgetting, Text } from '../../src/index.ts';
import { Rooms } from '../../src/rooms.ts';
import { decodeKnown, encodeKnown, type Replicated, replicate } from '../../src/sync.ts';
import { SharedStorage } from '../browser/shared-storage.ts';

describe('deprecated names', () => {
  it('still work on a Text', () => {
    const text = new Text({ replica: 1, forgetting });
    text.insert(0, 'hello');
    expect(decodeKnown(encodeKnown(text.known()))).toEqual(new Map([[1, 5]]));
    expect(text.forget(new Map())).toBe(5);
    expect(`${Text.load(text.save(), { replica: 2, forgetting })}`).toBe('hello');
    expect(`${text.renewed({ replica: 3, forgetting })}`).toBe('hello');
  });

  it('still work on a Document', () => {
    const { Document, both, highest, last, richText, sum } = fields;
    const note = richText({ bold: 'grows', link: 'stays' });
    const schema = { a: last(1), b: highest(2), c: sum(3), d: both(4), note };
    const document = new Document({ replica: 1, schema, forgetting: fields.forgetting });
    document.change(({ note }) => {
      note.set('x');
      note.mark(0, 1, 'bold');
      note.mark(0, 1, 'link');
    });
    document.change(({ note }) => note.insert(1, 'y'), { joins: true });
    expect(document.value.note.at(-1)).toEqual({ text: 'y', marks: { bold: true } });
    document.undo();
    expect(document.value).toEqual({ a: 1, b: 2, c: 3, d: [4], note: [] });
    expect(document.renewed({ replica: 2 }).known()).toEqual(document.version());
    document.clearUndo();
    expect(document.forget(new Map())).toBeGreaterThan(0);
  });

  it('replicate an object that has only known()', async () => {
    const network = new MemoryNetwork();
    const [source, target] = [new Text({ replica: 1 }), new Text({ replica: 2 })];
    source.insert(0, 'hello');
    const legacy: Replicated = {
      known: () => source.version(),
      updateSince: (version) => source.updateSince(version),
      apply: (update) => source.apply(update),
    };
    const ends = [replicate(legacy, network.join('a')), replicate(target, network.join('b'))];
    await vi.waitFor(() => expect(`${target}`).toBe('hello'), 20_000);
    for (const end of ends) end.close();
  });

  it('still work in rooms and in the browser', async () => {
    const clock = new ManualClock();
    const transport = new MemoryNetwork({ clock }).join('server');
    const options = { transport, store: new MemoryStore(), access: () => 'write' as const, clock };
    expect(() => new Rooms({ ...options, forgetAfterMs: 1 })).toThrow('pruneAfterMs must be');
    await new Rooms({ ...options, forgetAfterMs: 60_000 }).close();

    const schema = { title: '' };
    const storage = async () => new SharedStorage().tab();
    const kept: KeptDocument<typeof schema> = await openDocument({
      name: 'a',
      schema,
      storage,
      clock,
      forgetting: fields.forgetting,
    });
    expect(kept.status.isKept).toBe(true);
    expect(kept.document.forget(new Map())).toBe(0);
    await kept.close();
  });
});
