import { StorageError } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { afterEach, describe, expect, it } from 'vitest';
import type { SingleLeaderOptions } from '../../src/index.ts';
import type { Report } from '../../src/single-leader/messages.ts';
import { Quorums } from '../../src/single-leader/quorums.ts';
import { LeaderCluster } from './single-leader-cluster.ts';

let c: LeaderCluster;
afterEach(() => c?.close());

async function start(voters: string, options: Partial<SingleLeaderOptions> = {}): Promise<void> {
  c = new LeaderCluster(voters, { leader: 'a', ...options });
  await c.start(voters);
  await c.node('a').put('k', 'first');
  await c.settle();
}

const kinds = (id: string) =>
  c
    .node(id)
    .status()
    .problems.map(({ kind }) => kind);
const leads = (id: string) => c.node(id).status().role === 'leader';
const fails = (call: Promise<unknown>, code: string, message = '') =>
  expect(call).rejects.toMatchObject({ code, message: expect.stringContaining(message) });

/** Rejects the writes of `id` until the result is called. The reserve may be exhausted too. */
function fillDisk(id: string, hasReserve: boolean): () => void {
  const store = c.stores.get(id)!;
  const { write } = store;
  store.write = (batch, options) =>
    hasReserve && options?.useReserve
      ? write.call(store, batch, options)
      : Promise.reject(new StorageError('STORAGE_FULL', 'no space left'));
  return () => {
    store.write = write;
  };
}

/** Puts until the store refuses or cannot confirm. */
async function putUntilFull(id: string): Promise<void> {
  for (let i = 0; i < 20; i += 1) {
    if (
      await c
        .node(id)
        .put(`filler${i}`, 'x')
        .then(
          () => false,
          () => true,
        )
    )
      return;
    await c.sleep(10);
  }
  throw new Error('every put was accepted');
}

async function backUp(id: string): Promise<MemoryStore> {
  const copy = new MemoryStore();
  await copy.write([...c.stores.get(id)!.range()].map((row) => ({ type: 'put', ...row })));
  return copy;
}

async function lost(id: string): Promise<string[]> {
  const all: string[] = [];
  for await (const { changes } of c.node(id).lostWrites()) {
    all.push(...changes.map(({ key, value }) => `${value ? '+' : '-'}${Buffer.from(key)}`));
  }
  return all;
}

describe('identity', () => {
  it('is shared by the nodes, survives restarts, and differs between equal configurations', async () => {
    await start('ab');
    const { installationId } = c.node('a').status();
    await c.stop('ab');
    await c.start('ab');
    expect([...'ab'].map((id) => c.node(id).status().installationId)).toEqual([
      installationId,
      installationId,
    ]);
    await c.stop('ab');
    c.stores.clear();
    await c.start('ab');
    await c.settle();
    expect(c.node('a').status().installationId).not.toBe(installationId);
  });

  it('keeps a late node and the empty nodes that replaced it from erasing each other', async () => {
    await start('abc');
    await c.stop('abc');
    for (const id of 'ab') c.stores.delete(id);
    await c.start('ab');
    await fails(c.node('b').get('k', { consistency: 'stale' }), 'KV_UNAVAILABLE');
    await c.node('a').promote({ force: true });
    await c.node('a').put('k', 'second');
    const before = [...c.stores.get('c')!.range({ prefix: Uint8Array.of(0x64) })];
    await c.start('c');
    await c.until(() => kinds('c').includes('foreign-disk') && kinds('a').includes('foreign-peer'));
    await fails(c.node('c').get('k'), 'KV_REJECTED', 'restore the peers');
    // A forwarded call brings this error to callers of other nodes, so it must name the node.
    await fails(c.node('c').put('k', 'third'), 'KV_REJECTED', 'restart c on its own disk');
    expect(await c.read('b', 'k')).toBe('second');
    expect([...c.stores.get('c')!.range({ prefix: Uint8Array.of(0x64) })]).toEqual(before);
  });
});

describe('a wiped or restored disk', () => {
  it('never reports a key as absent while it catches up, at any level', async () => {
    await start('abc', { mode: 'asynchronous' });
    for (let i = 0; i < 8; i += 1) await c.node('a').put(`big${i}`, new Uint8Array(200_000));
    await c.node('a').put('last', 'value');
    await c.stop('c');
    c.stores.delete('c');
    await c.start('c');
    const reads: Promise<unknown>[] = [];
    while (!c.node('c').status().voting) {
      reads.push(c.read('c', 'last'));
      await c.sleep(0);
    }
    expect(new Set(await Promise.all(reads))).toEqual(new Set(['value']));
  });

  it('names the remedy when no quorum has the data', async () => {
    await start('abc');
    await c.stop('abc');
    for (const id of 'ab') c.stores.delete(id);
    await c.start('abc');
    await fails(c.node('a').get('k'), 'KV_UNAVAILABLE', 'force: true');
    expect(kinds('a')).toEqual(['stale-data']);
    await c.node('c').promote({ force: true });
    await c.settle();
    expect([await c.read('a', 'k'), kinds('a')]).toEqual(['first', []]);
  });

  it('loses no write if the voter that has it is reachable, however slow', async () => {
    await start('abc');
    const backup = await backUp('a');
    await c.stop('b');
    await c.node('a').put('k', 'second');
    await c.stop('a');
    c.stores.set('a', backup);
    const store = c.stores.get('c')!;
    const { write } = store;
    store.write = (...args) => c.sleep(60).then(() => write.apply(store, args));
    await c.start('ba');
    expect(await c.read('b', 'k')).toBe('second');
  });

  it('waits for a distant voter if the quorum includes a restored one', async () => {
    await start('abc', { timeoutMs: 5_000 });
    const backup = await backUp('b');
    await c.stop('c');
    await c.node('a').put('k', 'second');
    await c.stop('b');
    c.stores.set('b', backup);
    c.delaysMs.set('a', 400);
    await c.start('bc');
    await c.node('c').promote();
    expect(await c.read('c', 'k')).toBe('second');
  });

  it('does not wait for a silent leader once the restarted voters have caught up', async () => {
    await start('abc', { timeoutMs: 5_000 });
    await c.stop('bc');
    await c.start('bc');
    await c.node('a').put('k', 'second');
    await c.settle();
    c.delaysMs.set('a', 60_000);
    const startMs = c.clock.monotonic();
    await c.node('c').promote();
    expect(c.clock.monotonic() - startMs).toBeLessThan(500);
  });

  it('lets a late voter list the writes that a restored quorum forgot, deletes included', async () => {
    await start('abc', { maxLogBytes: 512 });
    const backups = [await backUp('a'), await backUp('b')];
    await c.node('a').delete('k');
    for (let i = 0; i < 20; i += 1) await c.node('a').put('later', 'x'.repeat(100));
    await c.settle();
    await c.stop('abc');
    c.stores.set('a', backups[0]!).set('b', backups[1]!);
    await c.start('ab');
    expect(await c.read('a', 'k')).toBe('first');
    await c.start('c');
    await c.settle();
    expect(new Set(await lost('c'))).toEqual(new Set(['-k', '+later']));
    expect(kinds('c')).toEqual(['lost-writes']);
    await c.node('c').clearLostWrites();
    expect(kinds('c')).toEqual([]);
  });
});

describe('a change of voters', () => {
  /** Leaves a and b waiting for the new voter c, which has stopped. */
  async function stuckChange(): Promise<{ change: Promise<void> }> {
    await start('ab', { mode: 'synchronous' });
    await c.start('c');
    await c.settle();
    const change = c.node('a').setReplicas([...'abc']);
    change.catch(() => {});
    const store = c.stores.get('c')!;
    const { write } = store;
    store.write = (...args) =>
      c.node('a').status().replicas.length === 3
        ? Promise.reject(new StorageError('STORAGE_IO', 'broken'))
        : write.apply(store, args);
    await c.until(() => c.node('a').status().replicas.length === 3);
    return { change };
  }

  it('can be cancelled after its new voter has failed', async () => {
    const { change } = await stuckChange();
    expect(await c.node('a').cancelReplicaChange()).toBe(true);
    await fails(change, 'KV_CONFLICT', 'cancelled');
    await c.node('a').put('k', 'second');
    expect(c.node('b').status().replicas).toEqual(['a', 'b']);
    expect(await c.node('a').cancelReplicaChange()).toBe(false);
  });

  it('is cancelled by asking for the previous voters, also after a timeout', async () => {
    await fails((await stuckChange()).change, 'KV_UNCERTAIN', 'cancelReplicaChange');
    await c.node('a').setReplicas(['a', 'b']);
    await c.node('a').put('k', 'second');
  });

  it('that waits for a lost synchronous voter does not block the removal of that voter', async () => {
    await start('abc', { mode: 'synchronous' });
    await c.start('d');
    await c.settle();
    await c.stop('b');
    await fails(c.node('a').setReplicas([...'abcd']), 'KV_UNCERTAIN');
    await c.node('a').setReplicas([...'acd']);
    await c.node('a').put('k', 'second');
    await c.node('d').promote();
    expect(await c.read('d', 'k')).toBe('second');
  });

  it('can be cancelled while it waits for a node that does not exist', async () => {
    await start('ab');
    const change = c.node('a').setReplicas([...'abx']);
    await c.sleep(20);
    expect(await c.node('a').cancelReplicaChange()).toBe(true);
    await fails(change, 'KV_CONFLICT');
    await expect(c.node('a').cancelReplicaChange({ force: true } as never)).rejects.toThrow(
      TypeError,
    );
  });

  it('replaces a lost voter by adding the new one first', async () => {
    await start('abc');
    await c.stop('c');
    await c.start('d');
    await c.node('a').setReplicas([...'abcd']);
    await c.node('a').setReplicas([...'abd']);
    await c.stop('a');
    await c.node('d').promote();
    expect(await c.read('b', 'k')).toBe('first');
  });

  it('voids the promises of an earlier disk of the added voter', () => {
    const quorums = new Quorums('semi-synchronous', undefined);
    const report = (fields: Partial<Report>): Report => ({
      voters: [...'abc'],
      resumes: null,
      history: 'h',
      promised: 2,
      ready: true,
      voting: true,
      epoch: 1,
      position: 1,
      role: 'follower',
      token: 0,
      replicaId: 'any',
      disk: 'ok',
      ...fields,
    });
    const disks = [['b', 'added']] as const;
    const elects = (b: Partial<Report>) =>
      quorums.elects(
        new Map([
          ['a', report({ position: 9, disks })],
          ['b', report(b)],
        ]),
      );
    expect(elects({ replicaId: 'earlier' })).toBe(false);
    expect(elects({ replicaId: 'added' })).toBe(true);
    expect(elects({ replicaId: 'later', disks })).toBe(true);
  });
});

describe('a full disk', () => {
  it.each([true, false])('makes a manual leader hand over (reserve: %s)', async (hasReserve) => {
    await start('abc');
    const free = fillDisk('a', hasReserve);
    await Promise.allSettled([c.node('a').put('other', 'x')]);
    await c.until(() => leads('b') || leads('c'));
    await c.node('a').put('k', 'second');
    expect([await c.read('a', 'k'), kinds('a')]).toEqual(['second', ['disk-full']]);
    free();
    await c.settle();
    await c.until(() => kinds('a').length === 0);
  });

  it('makes a leader give up its lock, and decline the next one', async () => {
    c = new LeaderCluster('abc', {});
    await c.start('abc');
    const { signal } = new AbortController();
    const leading = c.node('a').lead({ token: 1, signal });
    await c.settle();
    fillDisk('a', true);
    await c.node('a').put('k', 'first');
    await leading;
    await c.node('a').lead({ token: 2, signal });
    void c.node('b').lead({ token: 3, signal });
    expect(await c.read('a', 'k')).toBe('first');
  });

  it.each(['abc', 'bc', 'ab'])('on %s stops puts, but not reads or deletes', async (full) => {
    await start('abc');
    const frees = [...full].map((id) => fillDisk(id, true));
    await putUntilFull('b');
    await fails(c.node('a').put('k', 'second'), 'KV_UNAVAILABLE', 'free disk space');
    expect(await c.read('c', 'k')).toBe('first');
    await c.node('c').delete('k');
    for (const free of frees) free();
    await c.until(() => [...'abc'].every((id) => kinds(id).length === 0));
    await c.node('a').put('k', 'third');
  });

  it('has room again after deletes, although the log keeps their before-images', async () => {
    c = new LeaderCluster('a', { leader: 'a' });
    c.stores.set('a', new MemoryStore({ maxBytes: 200_000 }));
    await c.start('a');
    const put = (i: number) =>
      c
        .node('a')
        .put(`${i}`, new Uint8Array(4000))
        .then(
          () => true,
          () => false,
        );
    let count = 0;
    for (let refusals = 0; refusals < 5;) {
      if (await put(count)) [count, refusals] = [count + 1, 0];
      else refusals += 1;
    }
    expect(count).toBeGreaterThan(40);
    for (let i = 0; i < count; i += 1) await c.node('a').delete(`${i}`);
    await c.until(() => kinds('a').length === 0);
    expect(await put(0)).toBe(true);
  });
});
