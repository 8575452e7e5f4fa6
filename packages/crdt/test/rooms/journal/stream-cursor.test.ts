import { describe, expect, it, vi } from 'vitest';
import { type Entry, PART_BYTES } from '../../../src/rooms/journal/records.ts';
import {
  type SignalOrder,
  StaleRoom,
  StreamCursor,
} from '../../../src/rooms/journal/stream-cursor.ts';
import { failure } from '../memory-journal.ts';
import { Fixture, STREAM } from './fixture.ts';

/** A cursor whose entries are texts. The text 'bad' cannot be merged. */
class Reader extends Fixture {
  readonly merged: string[] = [];
  readonly cursor: StreamCursor;

  constructor(order?: SignalOrder) {
    super();
    const merge = ({ body }: Entry) => {
      const text = new TextDecoder().decode(body);
      if (text === 'bad') throw new Error(text);
      this.merged.push(text);
    };
    this.cursor = new StreamCursor('a', this.ports({ order }), merge, this.failed);
  }

  load() {
    return this.settle(this.cursor.load());
  }

  write(text: string, more = {}) {
    const [body, isWanted] = [new TextEncoder().encode(text), () => !this.merged.includes(text)];
    return this.settle(this.cursor.write({ type: 'update', body, isWanted, ...more }));
  }

  /** Replaces the next append. `land` performs it. */
  onAppend(instead: (land: () => Promise<{ versions: number[] }>) => Promise<unknown>) {
    const { journal } = this;
    const append = journal.append;
    journal.append = (writes) => {
      journal.append = append;
      return instead(() => journal.append(writes)) as never;
    };
  }
}

async function loaded(order?: SignalOrder) {
  const reader = new Reader(order);
  reader.put('snapshot', 's');
  await reader.load();
  return reader;
}

describe('loading', () => {
  it('starts at the last snapshot, even after a corrupt record', async () => {
    const reader = new Reader();
    reader.put('snapshot', 'old');
    reader.put('corrupt');
    reader.put('snapshot', 's');
    reader.put('turn');
    reader.put('update', 'u');
    expect([await reader.load(), reader.merged]).toEqual([3, ['s', 'u']]);
  });

  it.each([
    ['a corrupt record after its snapshot', ['snapshot', 'corrupt', 'update'], 1],
    ['updates without their snapshot', ['snapshot', 'update'], 2],
    ['only a part left', ['snapshot', 'part'], 2],
  ])('rejects a stream with %s', async (_, types, fromVersion) => {
    const reader = new Reader();
    for (const type of types) reader.put(type);
    await reader.journal.retain(STREAM, { fromVersion });
    await expect(reader.load()).rejects.toMatchObject({ code: 'CRDT_MALFORMED' });
  });

  it('takes the parts of a first snapshot that was never finished for an empty room', async () => {
    const reader = new Reader();
    for (const index of [0, 1]) reader.put('part', 'p', { id: 1, index });
    expect([await reader.load(), reader.merged]).toEqual([0, []]);
  });

  it('starts over after a concurrent trim, but not endlessly, nor after other errors', async () => {
    const attemptsWith = async (code: string, failures: number) => {
      const reader = new Reader();
      const read = vi.spyOn(reader.journal, 'read');
      for (let count = 0; count < failures; count += 1) read.mockThrowOnce(failure(code));
      return [await reader.load().catch(({ code }) => code), read.mock.calls.length];
    };
    expect(await attemptsWith('JOURNAL_REMOVED', 1)).toEqual([0, 3]);
    expect(await attemptsWith('JOURNAL_REMOVED', 9)).toEqual(['JOURNAL_REMOVED', 4]);
    expect(await attemptsWith('JOURNAL_FAILED', 1)).toEqual(['JOURNAL_FAILED', 1]);
  });

  it('misses no record that the feed offers meanwhile', async () => {
    const reach = vi.fn(async () => {});
    const reader = new Reader({ reach, nextPage: async () => false });
    reader.put('snapshot', 's');
    reach.mockImplementationOnce(async () => {
      expect(reader.cursor.offer(reader.put('update', 'u'))).toBe(false);
      await reader.cursor.catchUp();
    });
    await reader.load();
    expect([reader.merged, reach.mock.calls]).toEqual([
      ['s', 'u'],
      [[1], [2]],
    ]);
  });
});

describe('reading', () => {
  it('passes each entry on once and in order', async () => {
    const reader = await loaded();
    const [one, two] = [reader.put('update', '1'), reader.put('update', '2')];
    expect([two, one, one].map((each) => reader.cursor.offer(each))).toEqual([false, true, true]);
    expect(reader.merged).toEqual(['s', '1']);
    await reader.settle(reader.cursor.catchUp());
    expect(reader.merged).toEqual(['s', '1', '2']);
  });

  it.each(['removed', 'not mergeable', 'of another room'])(
    'never continues past a record that is %s',
    async (kind) => {
      const reader = await loaded();
      const record = reader.put('update', kind === 'not mergeable' ? 'bad' : '1');
      reader.put('update', '2');
      if (kind === 'removed') await reader.journal.retain(STREAM, { fromVersion: 3 });
      if (kind === 'of another room') reader.cursor.offer({ ...record, stream: `${STREAM}2` });
      await expect(reader.settle(reader.cursor.catchUp())).rejects.toThrow(StaleRoom);
      await expect(reader.write('mine')).rejects.toThrow(StaleRoom);
      reader.cursor.invalidate('again');
      expect([reader.merged, reader.failures.length]).toEqual([['s'], 1]);
    },
  );

  it('reports a failed read, and catches up later', async () => {
    const reader = await loaded();
    reader.put('update', '1');
    vi.spyOn(reader.journal, 'read').mockThrowOnce(failure('JOURNAL_FAILED'));
    await expect(reader.settle(reader.cursor.catchUp())).rejects.toThrow('JOURNAL_FAILED');
    await reader.settle(reader.cursor.catchUp());
    expect(reader.merged).toEqual(['s', '1']);
  });

  it('gives each caller a read that began after its call', async () => {
    const reach = vi.fn(async () => {});
    const reader = await loaded({ reach, nextPage: async () => false });
    for (const round of [1, 2]) {
      reader.put('update', 'early');
      let second = Promise.resolve();
      reach.mockImplementationOnce(async () => {
        reader.put('update', `late ${round}`);
        second = reader.cursor.catchUp();
      });
      await reader.settle(reader.cursor.catchUp().then(() => second));
      expect(reader.merged.at(-1)).toBe(`late ${round}`);
    }
  });
});

describe('writing', () => {
  it('merges the winner of a race, and then appends after it', async () => {
    const reader = await loaded();
    reader.put('update', 'them');
    const states: string[] = [];
    await reader.write('mine', { answered: ({ state }: { state: string }) => states.push(state) });
    expect(reader.merged).toEqual(['s', 'them', 'mine']);
    expect(states).toEqual(['conflict', 'acknowledged']);
  });

  it.each([
    ['reply', ['unknown']],
    ['request', ['unknown', 'acknowledged']],
  ])('stores an entry once although the %s of its append is lost', async (lost, expected) => {
    const reader = await loaded();
    reader.onAppend(async (land) => {
      if (lost === 'reply') await land();
      throw failure('JOURNAL_FAILED');
    });
    const states: string[] = [];
    await reader.write('mine', { answered: ({ state }: { state: string }) => states.push(state) });
    expect([reader.types(), states]).toEqual([['snapshot', 'update'], expected]);
  });

  it.each([
    ['update', 'them'],
    ['change', 'mine'],
  ])("does not take another server's %s '%s' for its append in flight", async (type, text) => {
    const reader = await loaded();
    reader.onAppend((land) => {
      reader.cursor.offer(reader.put(type, text));
      return land();
    });
    const appended = vi.fn();
    await reader.write('mine', { appended, isWanted: () => reader.merged.length < 2 });
    expect([reader.merged, appended.mock.calls]).toEqual([['s', text], []]);
  });

  it.each([
    ['JOURNAL_FAILED', 4],
    ['JOURNAL_CLOSED', 1],
    [undefined, 1],
  ])('rejects if appends keep failing with the code %s', async (code, attempts) => {
    const reader = await loaded();
    const error = Object.assign(new Error('down'), { code });
    const append = vi.spyOn(reader.journal, 'append').mockRejectedValue(error);
    await expect(reader.write('mine')).rejects.toBe(error);
    expect([append.mock.calls.length, reader.merged]).toEqual([attempts, ['s']]);
  });

  it.each([
    ['the first append', 0, 'append'],
    ['a later append', 1, 'append'],
    ['an append that cannot be read back', 0, 'read'],
  ] as const)('rejects with the unknown outcome of %s', async (_, refusals, failing) => {
    const reader = await loaded();
    const unknown = failure('JOURNAL_FAILED', { isOutcomeUnknown: true });
    const append = vi.spyOn(reader.journal, 'append');
    vi.spyOn(reader.journal, failing).mockThrow(failure('JOURNAL_FAILED'));
    if (refusals > 0) append.mockRejectedValueOnce(failure('JOURNAL_FAILED'));
    append.mockRejectedValueOnce(unknown);
    await expect(reader.write('mine')).rejects.toBe(unknown);
  });

  it('forgets an unknown outcome once the stream has advanced', async () => {
    const reader = await loaded();
    const refusal = failure('JOURNAL_FAILED');
    reader.put('update', 'theirs');
    vi.spyOn(reader.journal, 'append')
      .mockRejectedValue(refusal)
      .mockRejectedValueOnce(failure('JOURNAL_FAILED', { isOutcomeUnknown: true }));
    await expect(reader.write('mine')).rejects.toBe(refusal);
  });

  it('rejects if it cannot read whether its append has landed', async () => {
    const reader = await loaded();
    reader.onAppend(() => Promise.reject(failure('JOURNAL_FAILED')));
    const read = vi.spyOn(reader.journal, 'read').mockThrow(failure('JOURNAL_FAILED'));
    await expect(reader.write('mine')).rejects.toThrow('JOURNAL_FAILED');
    expect([read.mock.calls.length, reader.merged]).toEqual([4, ['s']]);
  });

  it('writes the parts of a large entry again after a snapshot made them obsolete', async () => {
    const reader = await loaded();
    reader.onAppend(async (land) => {
      const result = await land();
      reader.put('snapshot', 's2');
      return result;
    });
    const text = 'x'.repeat(PART_BYTES) + 'y'.repeat(PART_BYTES);
    await reader.write(text, { isWanted: () => reader.merged.length < 3 });
    expect(reader.types()).toEqual(['snapshot', 'part', 'snapshot', 'part', 'update']);
    expect(reader.merged[2] === text).toBe(true);
  });

  it('keeps its parts apart from those of a writer that died', async () => {
    const reader = await loaded();
    for (const id of [0, 1]) reader.put('part', 'dead', { id });
    const text = 'x'.repeat(PART_BYTES + 1);
    await reader.write(text, { isWanted: () => reader.merged.length < 2 });
    expect(reader.merged[1] === text).toBe(true);
  });

  it("asks for a turn after two lost races, and waits a while for another's", async () => {
    const reader = await loaded();
    reader.put('update', '1');
    reader.onAppend((land) => {
      const lost = land();
      reader.onAppend((again) => {
        reader.put('update', '2');
        return again();
      });
      return lost;
    });
    await reader.write('mine');
    expect(reader.types().slice(3)).toEqual(['turn', 'update']);
    expect(reader.clock.monotonic()).toBe(0);
    reader.cursor.offer(reader.put('turn'));
    await reader.write('next');
    expect([reader.merged.at(-1), reader.clock.monotonic()]).toEqual(['next', 250]);
  });

  it.each([
    ['update', true],
    ['update', false],
    ['change', true],
  ])('takes its own %s only after the earlier requests to check access', async (type, hasPage) => {
    const order = { reach: vi.fn(async () => {}), nextPage: async () => hasPage };
    const reader = await loaded(order);
    order.reach.mockImplementation(async () => void reader.merged.push('requests'));
    await reader.write('mine', { type });
    expect(reader.merged).toEqual(['s', 'requests', 'mine']);
  });
});
