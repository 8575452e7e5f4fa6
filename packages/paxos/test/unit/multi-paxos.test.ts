import { Bookmark, textKv } from '@ds/kv';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, onTestFinished } from 'vitest';
import { openPaxosKv, type PaxosKv, type PaxosOptions } from '../../src/index.ts';
import { Member } from '../../src/member/member.ts';
import { copyOf, MemoryGroup, text } from './memory-group.ts';

async function start(retainedLogBytes?: number): Promise<MemoryGroup<PaxosKv>> {
  const group = new MemoryGroup((options) => openPaxosKv({ ...options, retainedLogBytes }));
  await group.start();
  await group.run(group.at('a').put('first', '1'));
  return group;
}

const kinds = (kv: PaxosKv): string[] => kv.status().problems.map(({ kind }) => kind);

it('a stable leader runs phase 1 once, and concurrent writes share a slot', async () => {
  const group = await start();
  const { ballot, appliedSlot } = group.at('c').status();
  await group.run(Promise.all(Array.from({ length: 50 }, (_, i) => group.at('c').put(`${i}`, ''))));
  await group.advance(3000);
  expect(group.at('c').status()).toMatchObject({ role: 'leader', ballot });
  expect(group.at('a').status()).toMatchObject({ leader: 'c', appliedSlot: appliedSlot + 1 });
});

it('a member behind the retained log gets a snapshot, and its watchers list again', async () => {
  const group = await start(1000);
  const watch = textKv(group.at('a')).watch('first')[Symbol.asyncIterator]();
  const next = async () => (await group.run(watch.next())).value.type;
  expect([await next(), await next()]).toEqual(['put', 'current']);
  for (const id of 'bc') group.network.cut('a', id);
  const leader = group.at('c');
  await group.run(leader.delete('first'));
  for (let i = 0; i < 12; i += 1) await group.run(leader.put(`key ${i}`, `${i}`.padEnd(5000)));
  for (const id of 'bc') group.network.heal('a', id);
  expect(await group.run(group.at('a').range())).toEqual(await group.run(leader.range()));
  expect([await next(), await next()]).toEqual(['reset', 'current']);
  await group.advance(100);
  expect(group.stores.get('c')!.status().snapshots).toBe(0);
  // Neither the old state nor the dropped slots remain.
  for (const store of group.stores.values()) expect([...store.range()].length).toBeLessThan(18);
  await group.stop();
  await group.start('a');
  expect((await group.at('a').range({}, { consistency: 'stale' })).entries).toHaveLength(12);
});

it('the largest batch and the longest keys fit every message', async () => {
  const group = await start(0);
  await group.stop('b');
  const kv = group.at('a');
  const { maxBatchBytes, maxBatchWrites } = kv.guarantees;
  const { version } = (await group.run(kv.get('first')))!;
  const size = Math.floor(maxBatchBytes / maxBatchWrites);
  const puts = Array.from({ length: maxBatchWrites - 1 }, (_, i) => {
    return { type: 'put', key: `${i}`.padEnd(size), value: '', if: 'absent' } as const;
  });
  await group.run(kv.batch([...puts, { type: 'delete', key: 'first', if: { version } }]));
  await group.run(kv.put('k'.repeat(1024), new Uint8Array(maxBatchBytes - 1024)));
  const overlong = kv.put('k', '', { if: { version: 'v'.repeat(15_000) } });
  await expect(overlong).rejects.toMatchObject({ code: 'KV_TOO_LARGE' });
  await group.start('b');
  expect((await group.run(group.at('b').range())).entries).toHaveLength(maxBatchWrites);
});

it('a restored member waits for all others, and then recovers the write that it forgot', async () => {
  const group = await start();
  const backup = copyOf(group.stores.get('b')!);
  await group.run(group.at('c').put('seen by all', '1'));
  await group.advance(600);
  await group.stop('a');
  await group.run(group.at('c').put('on b and c', '1'));
  await group.stop();
  group.stores.set('b', backup);
  await group.start('a', 'b');
  await expect(group.run(group.at('a').get('on b and c'))).rejects.toThrow(/b has lost state/);
  expect(group.at('b').status()).toMatchObject({ state: 'joining' });
  await group.start('c');
  await group.advance(3000, () => kinds(group.at('b')).length === 0);
  await group.stop('c');
  expect(text((await group.run(group.at('a').get('on b and c')))?.value)).toBe('1');
});

it('members that have served from restored disks stop when the intact one returns', async () => {
  const group = await start();
  const backups = new Map([...'bc'].map((id) => [id, copyOf(group.stores.get(id)!)]));
  await group.run(group.at('c').put('k', 'lost'));
  await group.advance(600);
  await group.stop();
  for (const [id, backup] of backups) group.stores.set(id, backup);
  await group.start('b', 'c');
  // Their progress overtakes what a remembers.
  for (let i = 0; i < 4; i += 1) {
    await group.run(group.at('c').put('k', ''));
    await group.advance(500);
  }
  await group.start('a');
  await group.advance(100);
  expect([...'abc'].map((id) => group.at(id).status().state)).toEqual([
    'open',
    'joining',
    'joining',
  ]);
  expect(kinds(group.at('a'))).toEqual(['stale-data', 'stale-data']);
});

it('a member whose history was outvoted by restored disks stops, and keeps its data', async () => {
  const group = await start();
  await group.advance(1100);
  const backups = new Map([...'bc'].map((id) => [id, copyOf(group.stores.get(id)!)]));
  const bookmark = new Bookmark();
  const lost = await group.run(group.at('a').put('k', 'lost', { bookmark }));
  await group.run(group.at('a').get('k'));
  // Too soon for a to have stored the others' progress.
  await group.stop();
  for (const [id, backup] of backups) group.stores.set(id, backup);
  await group.start('b', 'c');
  expect(await group.run(group.at('c').put('k', 'new'))).not.toBe(lost);
  await group.start('a');
  await group.advance(1000);
  expect(kinds(group.at('a'))).toEqual(['lost-writes']);
  const read = group.at('a').get('k', { consistency: 'stale' });
  await expect(group.run(read)).rejects.toThrow(/set its directory aside/);
  const records = [...group.stores.get('a')!.range()].map(({ value }) => text(value));
  expect(records.some((record) => record!.endsWith('lost'))).toBe(true);
});

it('a leader whose engine fails stops, ends its watches, and is replaced', async () => {
  const group = await start();
  const failed = group.at('c');
  const watch = failed.watch('none')[Symbol.asyncIterator]();
  await group.run(watch.next());
  const ending = expect(watch.next()).rejects.toMatchObject({ code: 'KV_FAILED' });
  await group.stores.get('c')!.close();
  await group.advance(1000, () => failed.status().state === 'failed');
  await ending;
  await expect(failed.put('k', '')).rejects.toMatchObject({ code: 'KV_FAILED' });
  await group.advance(1500, () => group.at('a').status().leader === 'b');
  await group.run(group.at('a').put('k', 'v'));
});

it('a group of one works, and a closed member leaves no timer', async () => {
  const group = new MemoryGroup(openPaxosKv);
  group.members = ['a'];
  await group.start();
  await group.run(group.at('a').put('k', 'v'));
  expect(text((await group.run(group.at('a').get('k')))?.value)).toBe('v');
  await group.stop();
  await group.advance(5);
  expect(group.clock.pendingTimers).toBe(0);
});

it.each(['live', 'catching up'])(
  'a member whose engine fails within a batch stores no part of it (%s)',
  async (mode) => {
    const group = await start();
    if (mode === 'catching up') await group.stop('a');
    const store = group.stores.get('a')!;
    const get = store.get.bind(store);
    store.get = (key) => {
      if (text(key)!.endsWith('unreadable')) throw new Error('EIO');
      return get(key);
    };
    // Applied a second time, the first put would succeed and the second would not.
    const leader = group.at('c');
    const batch = [
      leader.put('k', 'replayed', { if: 'exists' }),
      leader.put('k', 'once', { if: 'absent' }),
      leader.put('unreadable', '', { if: 'absent' }),
    ];
    await group.run(Promise.allSettled(batch));
    if (mode === 'catching up') await group.start('a');
    await group.advance(1000, () => group.at('a').status().state === 'failed');
    expect(group.at('a').status().state).toBe('failed');
    expect(group.at('a').status().problems).toMatchObject([{ kind: 'engine-failed' }]);
    await group.stop('a');
    store.get = get;
    await group.start('a');
    expect(text((await group.run(group.at('a').get('k')))?.value)).toBe('once');
  },
);

it('the highest member leaves the lead to another while it reaches only a minority', async () => {
  const group = new MemoryGroup(openPaxosKv);
  group.members = [...'abcde'];
  await group.start();
  await group.run(group.at('a').put('k', '1'));
  for (const id of 'abc') group.network.cut('e', id);
  await group.run(group.at('a').put('k', '2'));
  expect(group.at('a').status().leader).toBe('d');
});

it.each([
  ['a snapshot', 0],
  ['more slots than its reserve holds', 2 ** 20],
])('when all disks are full, a member that needs %s does not lead', async (_, retainedLogBytes) => {
  const group = new MemoryGroup((options) =>
    openPaxosKv({ ...options, retainedLogBytes, timeoutMs: 2000 }),
  );
  for (const [id, maxBytes] of Object.entries({ a: 400_000, b: 400_000, c: 50_000 })) {
    group.stores.set(id, new MemoryStore({ maxBytes }));
  }
  await group.start();
  const kv = group.at('a');
  const areAllFull = () => group.members.every((id) => kinds(group.at(id)).includes('disk-full'));
  for (let i = 0; i < 60 && !areAllFull(); i += 1) {
    let isSettled = false;
    // Puts fail, or stay uncertain, as the disks fill up.
    void Promise.allSettled([kv.put(`${i}`, new Uint8Array(10_000))]).then(() => {
      isSettled = true;
    });
    await group.advance(3000, () => isSettled || areAllFull());
  }
  expect(areAllFull()).toBe(true);
  await group.advance(3000);
  expect((await group.run(kv.get('0')))?.value).toHaveLength(10_000);
  await group.run(kv.delete('0'));
  expect(await group.run(kv.get('0'))).toBeUndefined();
});

it('a large proposal is repeated when it is lost, but not while it may be in transit', async () => {
  const group = await start();
  const { send } = Member.prototype;
  onTestFinished(() => void (Member.prototype.send = send));
  let accepts = 0;
  Member.prototype.send = function (to, message) {
    if (to === 'a' && message.type === 'accept') accepts += 1;
    if (to === 'c' || !['accept', 'commit'].includes(message.type)) send.call(this, to, message);
  };
  const { ballot } = group.at('c').status();
  const put = group.at('c').put('large', new Uint8Array(6_000));
  await group.advance(300);
  expect(accepts).toBe(1);
  Member.prototype.send = send;
  await group.run(put);
  expect(group.at('c').status().ballot).toBe(ballot);
});

it('a proposal whose transit outlasts the election timeout deposes no leader', async () => {
  // The leader's links stall at the first large message, and keep the order of all that follow.
  const held: (() => unknown)[] = [];
  let stalled: Record<string, boolean> = {};
  const open = (options: PaxosOptions) => {
    const { transport } = options;
    const openChannel = transport.channel.bind(transport);
    transport.channel = (name, decode) => {
      const channel = openChannel(name, decode);
      const send = channel.send.bind(channel);
      channel.send = (to, message) => {
        stalled[to] ||= ((message as { value?: Uint8Array }).value?.length ?? 0) > 100_000;
        if (transport.self !== 'c' || to === 'c' || !stalled[to]) return send(to, message);
        held.push(() => send(to, message));
        return 'queued';
      };
      return channel;
    };
    return openPaxosKv(options);
  };
  const group = await new MemoryGroup(open, 1, 1, 2 ** 20).start();
  await group.run(group.at('c').put('first', '1'));
  const { ballot } = group.at('c').status();
  const put = group.at('c').put('large', new Uint8Array(300_000));
  await group.advance(1_500);
  expect(stalled).toMatchObject({ a: true, b: true });
  stalled = {};
  for (const deliver of held) deliver();
  await group.run(put);
  await group.advance(500);
  expect(group.at('c').status()).toMatchObject({ role: 'leader', ballot });
});
