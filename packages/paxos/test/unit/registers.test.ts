import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { forceNewInstallation, openPaxos, openPaxosKv } from '../../src/index.ts';
import { Acceptor, ballotAbove, highestVote } from '../../src/synod.ts';
import { copyOf, MemoryGroup, text } from './memory-group.ts';

const start = () =>
  new MemoryGroup((options) => openPaxos({ ...options, timeoutMs: 2000 })).start();

it('section 2.2: an acceptor votes in a ballot whose prepare it missed, and then in no lower one', () => {
  const acceptor = new Acceptor();
  const [low, high] = [Uint8Array.of(1), Uint8Array.of(2)];
  expect([acceptor.prepare(3), acceptor.prepare(3)]).toEqual([true, false]);
  expect([acceptor.accept(5, high), acceptor.accept(3, low)]).toEqual([true, false]);
  expect(highestVote([{ ballot: 3, value: low }, acceptor.vote, null])?.value).toBe(high);
  expect([0, 1, 2].map((position) => ballotAbove(5, position, 3))).toEqual([6, 7, 8]);
});

it('concurrent proposers all get the same value, which one of them proposed', async () => {
  const group = await start();
  const values = ['a', 'b', 'c', 'a', 'b', 'c'].map((id, i) => group.at(id).propose('r', `${i}`));
  const chosen = new Set((await group.run(Promise.all(values))).map(text));
  expect([...chosen]).toEqual([expect.stringMatching(/^[0-5]$/)]);
});

it.each([40, 150])('many callers agree in time over links of %i ms', async (latencyMs) => {
  const group = await new MemoryGroup(openPaxos, 1, latencyMs).start();
  await group.run(group.at('a').learn('r'));
  const calls = Array.from({ length: 60 }, (_, i) => group.at('abc'[i % 3]!).propose('r', `${i}`));
  expect(new Set((await group.run(Promise.all(calls))).map(text)).size).toBe(1);
});

it('a call takes over from an aborted one for the same register', async () => {
  const group = await start();
  await group.run(group.at('a').learn('r'));
  const controller = new AbortController();
  const aborted = group.at('a').propose('r', 'first', { signal: controller.signal });
  const waiting = group.at('a').propose('r', 'second');
  await group.advance(5);
  controller.abort(new Error('enough'));
  await expect(aborted).rejects.toThrow('enough');
  expect(text(await group.run(waiting))).toBe('second');
});

it('a timeout names the full disks of other members', async () => {
  const group = new MemoryGroup((options) => openPaxos({ ...options, timeoutMs: 500 }));
  for (const id of ['b', 'c']) group.stores.set(id, new MemoryStore({ maxBytes: 5000 }));
  await group.start();
  const proposing = group.at('a').propose('r', new Uint8Array(10_000));
  await expect(group.run(proposing)).rejects.toThrow('the disks of [b,c] are full');
  expect(group.at('b').status().problems).toMatchObject([
    { kind: 'disk-full', remedy: expect.not.stringContaining('delete') },
  ]);
});

it('learning an unwritten register stores nothing, and an empty value is a value', async () => {
  const group = await start();
  expect(await group.run(group.at('a').learn('r'))).toBeUndefined();
  expect([...group.stores.get('b')!.range()]).toHaveLength(1);
  await group.run(group.at('a').propose('r', ''));
  expect(await group.run(group.at('b').propose('r', 'other'))).toEqual(new Uint8Array(0));
});

it('a minority times out, and a learner that reports its unfinished proposal finishes it', async () => {
  const group = await start();
  await group.run(group.at('a').learn('r'));
  // The proposal loses its majority once it has reached the disk of a.
  const proposing = group.at('a').propose('r', 'unfinished');
  const record = () => group.stores.get('a')!.get(Uint8Array.of(1, 0x72));
  await group.advance(1000, () => text(record())?.includes('unfinished') === true);
  await group.stop('b', 'c');
  await expect(group.run(proposing)).rejects.toMatchObject({
    code: 'PAXOS_UNAVAILABLE',
    message: expect.stringContaining('[b,c] cannot be reached'),
  });
  await group.start('b');
  expect(text(await group.run(group.at('b').learn('r')))).toBe('unfinished');
  await group.stop('a');
  await group.start('c');
  expect(text(await group.run(group.at('c').learn('r')))).toBe('unfinished');
});

it('a member with an erased disk votes again only after it has copied all registers', async () => {
  const group = await start();
  await group.run(group.at('a').learn('r'));
  await group.stop('c');
  const names = Array.from({ length: 12 }, (_, i) => `r${i}`);
  const value = (name: string) => name.padEnd(5000, '.');
  await group.run(Promise.all(names.map((name) => group.at('a').propose(name, value(name)))));
  await group.stop('a', 'b');
  group.stores.delete('b');
  await group.start('b', 'c');
  await expect(group.run(group.at('c').propose('r0', 'other'))).rejects.toThrow(/has lost state/);
  await group.start('a');
  await group.advance(2000, () => group.at('b').status().state === 'open');
  await group.stop('a');
  const read = names.map((name) => group.at('c').propose(name, 'other').then(text));
  expect(await group.run(Promise.all(read))).toEqual(names.map(value));
});

it('copies of a forced member form a new installation, with other members', async () => {
  const group = await start();
  await group.run(group.at('a').propose('r', 'kept'));
  const store = group.stores.get('a')!;
  await expect(forceNewInstallation({ store })).rejects.toThrow(/in use/);
  await group.stop();
  const installationId = await forceNewInstallation({ store });
  group.members = ['x', 'y'];
  for (const id of group.members) group.stores.set(id, copyOf(store));
  await group.start();
  expect(text(await group.run(group.at('y').propose('r', 'other')))).toBe('kept');
  expect(text(await group.run(group.at('y').propose('s', 'new')))).toBe('new');
  expect(group.at('x').status()).toEqual({
    self: 'x',
    state: 'open',
    installationId,
    problems: [],
  });
});

it("an engine that is not this member's is rejected, and left unchanged", async () => {
  const group = await start();
  await group.run(group.at('a').propose('r', 'v'));
  await group.stop();
  const { members, network } = group;
  const [a, b, store] = [network.join('a'), network.join('b'), group.stores.get('a')!];
  const other = new MemoryStore();
  await other.write([{ type: 'put', key: Uint8Array.of(9), value: Uint8Array.of(9) }]);
  const before = [...store.range()];
  for (const opening of [
    () => openPaxos({ transport: b, store, members }),
    () => openPaxos({ transport: a, store, members: ['a', 'b'] }),
    () => openPaxosKv({ transport: a, store, members }),
    () => openPaxos({ transport: a, store: other, members }),
    () => forceNewInstallation({ store: new MemoryStore() }),
  ]) {
    await expect(opening()).rejects.toMatchObject({ code: 'PAXOS_WRONG_STORE' });
  }
  expect([...store.range()]).toEqual(before);
});

it.each([[['a']], [['a', 'b', 'c']]])(
  'without bootstrap, members that have lost all disks decide no register again (%j)',
  async (members) => {
    const problems: string[] = [];
    const onProblem = (problem: string) => void problems.push(problem);
    const group = new MemoryGroup((options) =>
      openPaxos({ ...options, onProblem, timeoutMs: 900 }),
    );
    group.members = members;
    await group.start();
    await group.run(group.at('a').propose('r', 'first'));
    await group.stop();

    group.bootstrap = undefined;
    await group.start();
    expect(text(await group.run(group.at('a').propose('r', 'second')))).toBe('first');
    expect(problems).toEqual([]);
    await group.stop();

    group.stores.clear();
    await group.start();
    expect(problems).toEqual(members.map(() => expect.stringContaining('pass bootstrap: true')));
    await expect(group.run(group.at('a').propose('r', 'second'))).rejects.toThrow(
      'bootstrap: true',
    );
    await group.stop();
  },
);

it('calls report an oversized value, a missing founder, an abort and a close', async () => {
  const group = await new MemoryGroup((options) => openPaxos({ ...options, timeoutMs: 100 })).start(
    'a',
    'b',
  );
  const paxos = group.at('a');
  const tooLarge = paxos.propose('r', new Uint8Array(14_337));
  await expect(tooLarge).rejects.toMatchObject({ code: 'PAXOS_TOO_LARGE' });
  await expect(group.run(paxos.learn('r'))).rejects.toThrow(/all its members once; start \[c\]/);
  const controller = new AbortController();
  const [aborted, closed] = [paxos.learn('r', { signal: controller.signal }), paxos.learn('r')];
  controller.abort(new Error('enough'));
  await expect(aborted).rejects.toThrow('enough');
  await Promise.all([
    paxos.close(),
    expect(closed).rejects.toMatchObject({ code: 'PAXOS_CLOSED' }),
  ]);
  await expect(paxos.learn('r')).rejects.toMatchObject({ code: 'PAXOS_CLOSED' });
});

it('the largest value under the longest name fits every message', async () => {
  const group = await start();
  const [name, value] = ['n'.repeat(1024), 'v'.repeat(14_336)];
  await group.run(group.at('a').propose(name, value));
  await group.stop('c');
  group.stores.delete('c');
  await group.start('c');
  expect(text(await group.run(group.at('c').learn(name)))).toBe(value);
});

it("a restarted proposer does not take a reply to its previous run for another register's", async () => {
  const group = await start();
  await group.run(group.at('a').learn('old'));
  await group.stop('a');
  await group.run(group.at('b').propose('old', 'of the old register'));
  await group.stop('c');
  await group.start('a');
  await group.advance(1100);
  // Each write of b takes 100 ms, which is longer than the restart of a.
  const store = group.stores.get('b')!;
  const write = store.write.bind(store);
  store.write = async (...given) => {
    await new Promise<void>((resolve) => group.clock.setTimer(100, resolve));
    return write(...given);
  };
  const interrupted = expect(group.at('a').propose('old', '')).rejects.toThrow(/closed/);
  // b rejects the first ballot, and is storing the second when a restarts.
  await group.advance(70);
  await Promise.all([group.stop('a'), interrupted]);
  await group.start('a');
  const answers = ['x', 'y'].map((name) => group.at('a').propose(name, name).then(text));
  expect(await group.run(Promise.all(answers))).toEqual(['x', 'y']);
});

it('a forced member keeps the values that it has learned without voting for them', async () => {
  const group = await start();
  const names = Array.from({ length: 70 }, (_, i) => `r${i}`);
  await group.run(Promise.all(names.map((name) => group.at('b').propose(name, name))));
  await group.advance(20);
  await group.stop();
  // As if every prepare and accept to a had been lost, and only `chosen` had arrived.
  const store = group.stores.get('a')!;
  await store.write([{ type: 'deleteRange', gte: Uint8Array.of(1), lt: Uint8Array.of(2) }]);
  await forceNewInstallation({ store });
  for (const id of 'bc') group.stores.set(id, copyOf(store));
  group.stores.delete('a');
  await group.start();
  const answers = names.map((name) => group.at('a').propose(name, 'other').then(text));
  expect(await group.run(Promise.all(answers))).toEqual(names);
});
