import { type BatchOptions, Bookmark, createKv, type Guarantees, KvError } from '@ds/kv';
import { raftKvGuarantees } from '@ds/raft/internal';
import { describe, expect, it } from 'vitest';
import { KeyQueue } from '../../src/stores/layered/key-queue.ts';
import { PutBatcher } from '../../src/stores/layered/put-batcher.ts';
import { PutCoalescer } from '../../src/stores/layered/put-coalescer.ts';

/** A store that only writes, and records the keys of each batch. */
function batching(limits: Partial<Guarantees> = {}) {
  const guarantees = { ...raftKvGuarantees(2 ** 20), ...limits };
  const sent: string[] = [];
  const batcher = new PutBatcher(guarantees, async (writes) =>
    String(sent.push(Buffer.concat(writes.map(({ key }) => key)).toString())),
  );
  const unused = (): never => expect.unreachable();
  const rest = { get: unused, range: unused, watch: unused, close: unused };
  return { sent, kv: createKv({ guarantees, ...rest, write: batcher.write.bind(batcher) }) };
}

describe('the puts of one turn', () => {
  it('share a batch, but two values of a key never share a version', async () => {
    const { kv, sent } = batching();
    expect(await Promise.all([...'abac'].map((key) => kv.put(key, 'v')))).toEqual([...'1122']);
    expect(sent).toEqual(['ab', 'ac']);
  });

  it.each([
    { if: 'absent' as const },
    { signal: new AbortController().signal },
    { fence: [{ key: Uint8Array.of(1), version: '1' }] },
    { useReserve: true },
  ])('keep their order, and stay apart from one with %j', async (options) => {
    const { kv, sent } = batching();
    await Promise.all([
      kv.put('a', 'v'),
      kv.put('b', 'v', options),
      kv.put('c', 'v'),
      kv.delete('d'),
    ]);
    expect(sent).toEqual([...'abcd']);
  });

  it.each<[Partial<Guarantees>, string[]]>([
    [{ maxBatchWrites: 2 }, ['ab', 'c']],
    [{ maxBatchBytes: 5 }, ['ab', 'c']],
    [{ atomic: 'shard' }, ['a', 'b', 'c']],
  ])('stay within %j', async (limits, batches) => {
    const { kv, sent } = batching(limits);
    await Promise.all([...'abc'].map((key) => kv.put(key, 'v')));
    expect(sent).toEqual(batches);
  });
});

describe('the calls of one key', () => {
  const key = Uint8Array.of(1);

  it('run one after another, without those that were aborted', async () => {
    const queue = new KeyQueue();
    const steps: number[] = [];
    const stop = new AbortController();
    const calls = [undefined, stop.signal, undefined].map((signal, i) =>
      queue.run(key, signal, async () => {
        steps.push(i);
        await Promise.resolve();
        steps.push(i);
      }),
    );
    stop.abort('stopped');
    expect((await Promise.allSettled(calls))[1]).toMatchObject({ reason: 'stopped' });
    expect(steps).toEqual([0, 0, 2, 2]);
  });

  it('fail together in an outage, which later calls do not inherit', async () => {
    const queue = new KeyQueue();
    const fail = () => Promise.reject(new KvError('KV_UNCERTAIN', 'no quorum'));
    const codes = ['KV_UNCERTAIN', 'KV_UNAVAILABLE', 'KV_UNAVAILABLE'];
    const outcomes = await Promise.allSettled(codes.map(() => queue.run(key, undefined, fail)));
    expect(outcomes).toMatchObject(codes.map((code) => ({ reason: { code } })));
    expect(await queue.run(key, undefined, async () => 'done')).toBe('done');
  });
});

describe('the waiting puts of one key', () => {
  const key = Uint8Array.of(1);

  function coalescing(onSend?: (value: string) => void) {
    const sent: string[] = [];
    const queue = new PutCoalescer(async (_, { bookmark }) => bookmark?.positions('s'));
    const put = (value: string, options: BatchOptions = {}) =>
      queue.put(key, options, async (shared) => {
        onSend?.(value);
        shared.signal?.throwIfAborted();
        sent.push(value);
        shared.bookmark?.advance('s', 'leader', { epoch: 1, position: sent.length });
        return { version: value };
      });
    return { sent, put };
  }

  it('share the write of the last, but no version', async () => {
    const { sent, put } = coalescing();
    const versions = await Promise.all(Array.from({ length: 640 }, (_, i) => put(`${i}`)));
    expect(sent).toEqual(['0', '639']);
    expect(new Set(versions).size).toBe(640);
    expect(versions.at(-1)).toBe('639');
  });

  it.each<BatchOptions>([{ ack: 'all' }, { useReserve: true }, { fence: [{ key, version: '1' }] }])(
    'keep their order, and stay apart from one with %j',
    async (options) => {
      const { sent, put } = coalescing();
      await Promise.all([put('a'), put('b'), put('c', options), put('d')]);
      expect(sent).toEqual([...'abcd']);
    },
  );

  it('abort singly: without effect before the write, and uncertainly during it', async () => {
    const [early, late] = [new AbortController(), new AbortController()];
    const { sent, put } = coalescing((value) => value === 'c' && late.abort());
    const puts = [
      put('a'),
      put('b'),
      put('c', { signal: late.signal }),
      put('d', { signal: early.signal }),
    ];
    early.abort('stopped');
    expect((await Promise.allSettled(puts)).slice(1)).toMatchObject([
      { status: 'fulfilled' },
      { reason: { code: 'KV_UNCERTAIN' } },
      { reason: 'stopped' },
    ]);
    expect(sent).toEqual([...'ac']);
  });

  it('fail with the write that overwrites them', async () => {
    const reason = new KvError('KV_UNCERTAIN', 'no quorum');
    const { put } = coalescing((value) => {
      if (value === 'c') throw reason;
    });
    const outcomes = await Promise.allSettled([put('a'), put('b'), put('c')]);
    expect(outcomes).toMatchObject([{ value: 'a' }, { reason }, { reason }]);
  });

  it('advance each bookmark, and a foreign one fails only its own put', async () => {
    const { sent, put } = coalescing();
    const [bookmark, foreign] = [new Bookmark(), new Bookmark()];
    foreign.advance('other', 'leader', { epoch: 1, position: 1 });
    const puts = [put('a'), put('b', { bookmark }), put('c'), put('d', { bookmark: foreign })];
    expect((await Promise.allSettled(puts))[3]).toMatchObject({
      reason: { code: 'KV_INVALID_BOOKMARK' },
    });
    expect(sent).toEqual([...'ac']);
    expect(bookmark.positions('s').get('leader')).toEqual({ epoch: 1, position: 2 });
  });
});
