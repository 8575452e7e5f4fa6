/** Clocks that no majority corrects in time. */
import { expect, it } from 'vitest';
import { openQueue } from '../../src/services.ts';
import { Network, THREE } from '../networks/network.ts';

const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;
const messagesAt = (network: Network, id: string): string =>
  JSON.stringify(network.at(id).status().problems);

it('a leader whose clock is behind that of its only peer refuses a TTL, and nothing else', async () => {
  await using network = new Network(THREE);
  const { world } = network;
  await network.started();
  await network.run(network.at('a').store('s', { topology: 'raft' }));
  await network.run(network.at('a').stores.promote('s', 'b'));
  for (const id of THREE) world.crash(id);
  world.node('b').clock.step(-YEAR_MS);
  for (const id of ['a', 'b']) world.restart(id);
  await world.runFor(12_000);
  expect(network.at('b').stores.localStatus()).toMatchObject([{ role: 'leader' }]);
  const store = await network.run(network.at('a').store('s'));
  const puts = [store.put('session', 'open', { ttlMs: HOUR_MS }), store.put('user', 'ada')];
  expect(await network.run(Promise.allSettled(puts))).toMatchObject([
    { reason: { code: 'KV_REJECTED', message: expect.stringContaining("the clock of 'b'") } },
    { status: 'fulfilled' },
  ]);
  world.node('b').clock.step(YEAR_MS);
  await world.runFor(2_000);
  await network.run(store.put('session', 'open', { ttlMs: HOUR_MS }));
});

it('a delay and a TTL that begin right after a suspend last as long as they should', async () => {
  await using network = new Network(THREE);
  const { world } = network;
  await network.started();
  const store = await network.run(network.at('a').store('s', { topology: 'single' }));
  const host = network.leaders().shards[0]!;
  const other = THREE.find((id) => id !== host)!;
  const own = await network.run(network.at(host).store('s'));
  const queues = await network.run(
    Promise.all([host, other].map((id) => openQueue(network.at(id), 'q'))),
  );
  let runs = 0;
  queues[1]!.work(() => void (runs += 1));
  await world.runFor(2_000);
  world.suspend(host);
  await world.runFor(20_000);
  world.resume(host);
  const calls = [queues[0]!.add('job', { delayMs: 15_000 }), own.put('k', 'v', { ttlMs: 15_000 })];
  await network.run(Promise.all(calls));
  await world.runFor(10_000);
  expect([runs, await network.run(store.get('k'))]).toEqual([0, expect.anything()]);
  await world.runFor(6_000);
  expect([runs, await network.run(store.get('k'))]).toEqual([1, undefined]);
});

it("a store's TTL passes while all members are suspended", async () => {
  await using network = new Network(['a']);
  const { world } = network;
  await network.started();
  const store = await network.run(network.at('a').store('s', { topology: 'single' }));
  await network.run(store.put('session', 'open', { ttlMs: HOUR_MS }));
  for (const expected of [expect.anything(), undefined]) {
    world.suspend('a');
    await world.runFor(0.6 * HOUR_MS);
    world.resume('a');
    expect(await network.run(store.get('session'))).toEqual(expected);
  }
});

it('jobs that wait for the time keep the data of their call, and close commits them', async () => {
  await using network = new Network(THREE);
  const { world } = network;
  await network.started();
  const queue = await network.run(openQueue<unknown>(network.at('a'), 'q'));
  const other = await network.run(openQueue<unknown>(network.at('b'), 'q'));
  await world.runFor(2_000);
  world.node('a').clock.step(10_000);
  const mail = { to: 'ada' };
  const options = { priority: 1 };
  const jobs = [{ data: mail }];
  const first = queue.add(mail, options);
  [mail.to, options.priority] = ['bob', 2];
  const second = queue.addMany(jobs);
  [mail.to, jobs.length] = ['cy', 0];
  const invalid = expect(queue.add(undefined)).rejects.toThrow('add: the data is undefined');
  const [id, ids] = await network.run(Promise.all([first, second, invalid, queue.close()]));
  expect(await network.run(Promise.all([id, ...ids].map((each) => other.get(each))))).toMatchObject(
    [{ data: { to: 'ada' }, priority: 1 }, { data: { to: 'bob' } }],
  );
});

it.each([
  { voters: 'only voter', nonVoters: ['b'] },
  { voters: 'one of two voters', nonVoters: [] },
])('the $voters, alone, expires keys or says why not', async ({ nonVoters }) => {
  await using network = new Network(['a', 'b'], () => ({ nonVoters }));
  const { world } = network;
  await network.started();
  await network.run(network.at('a').stores.drain('b'));
  const before = await network.run(network.at('a').store('s', { topology: 'single' }));
  await network.run(before.put('session', 'open', { ttlMs: 5_000 }));
  await world.runFor(1_000);
  for (const id of network.members) world.crash(id);
  world.restart('a');
  await world.runFor(15_000);
  const listing = network.run(
    network
      .at('a')
      .store('s')
      .then((store) => store.range({})),
  );
  if (nonVoters.length > 0) expect((await listing).entries).toEqual([]);
  else await expect(listing).rejects.toMatchObject({ code: 'KV_UNAVAILABLE' });
  expect(messagesAt(network, 'a').includes('confirmed the clock')).toBe(nonVoters.length === 0);
});

it('after a single node was ahead, status says so, and retention by age goes on', async () => {
  await using network = new Network(['a']);
  const { world } = network;
  await network.started();
  const { journal } = network.at('a');
  const append = () => network.run(journal.append([{ stream: 's', records: [{ type: 'entry' }] }]));
  const retain = () => network.run(journal.retain('s', { maxAgeMs: 10_000 }));
  world.node('a').clock.step(YEAR_MS);
  await append();
  world.node('a').clock.step(-YEAR_MS);
  await append();
  expect(await retain()).toBe(0);
  await world.runFor(11_000);
  for (let i = 0; i < 2; i += 1) await append();
  expect(await retain()).toBe(2);
  expect(messagesAt(network, 'a')).toContain("ahead of the clock of 'a'");
});

it('a clock that stays behind the journal is reported once, although the journal advances', async () => {
  await using network = new Network(['a']);
  const { world } = network;
  await network.started();
  const { journal } = network.at('a');
  for (let round = 1; round <= 3; round += 1) {
    world.node('a').clock.step(round * HOUR_MS);
    const appending = journal.append([{ stream: 's', records: [{ type: 'entry' }] }]);
    await network.run(appending);
    world.node('a').clock.step(-round * HOUR_MS);
    await world.runFor(3_000);
  }
  expect(network.alerts.filter((alert) => alert.includes('the journal has a record'))).toHaveLength(
    1,
  );
});
