/** Ways out of a full disk that the scenarios of simulation.heavy.test.ts do not take. */
import { saga } from '@ds/saga';
import { expect, it } from 'vitest';
import { openQueue, openSagas } from '../../src/services.ts';
import { THREE } from '../networks/network.ts';
import { OneMemberSite } from './site.ts';

const MIB = 2 ** 20;
const OPTIONS = { timeout: 300_000 };

function limit({ network }: OneMemberSite, member: string, roomBytes: number): void {
  const { disk } = network.world.node(member);
  disk.configure({ capacityBytes: disk.status().bytes + roomBytes });
}

function limitFollowers(site: OneMemberSite, roomBytes: number): void {
  site.network.unreportedBytes = 32 * MIB;
  for (const id of THREE) if (id !== site.leader) limit(site, id, roomBytes + 32 * MIB);
}

it(
  'producers wait while a backlog fills two disks, until the workers have drained it',
  OPTIONS,
  async () => {
    await using site = new OneMemberSite(1, 'keys', false);
    const { network, victim } = site;
    await site.start();
    const queue = await network.run(openQueue<string>(site.other, 'mail'));
    limitFollowers(site, 40 * MIB);
    const isPaused = () =>
      site.other.status().problems!.some(({ message }) => /wait$/.test(message));
    let [added, done, written] = [0, 0, 0];
    // The first pauses end when the logs have been compacted.
    for (let pausedMs = 0; pausedMs < 6_000; await network.world.runFor(100)) {
      pausedMs = isPaused() ? pausedMs + 100 : 0;
      if (pausedMs > 0) continue;
      const job = Buffer.from(site.incompressible(90_000)).toString('base64');
      void Promise.allSettled([queue.add(job).then(() => (added += 1))]);
    }

    const count = () => void (written += 1);
    const deduplicating = await network.run(openQueue(network.at(victim), 'mail'));
    const waiting = Promise.allSettled([
      site.other.put('key', 1).then(count),
      deduplicating.add('last', { deduplicationId: 'once' }).then(count),
    ]);
    // Each renewal of this lock's lease is a call that succeeds.
    await network.run(
      site.other.lock('held', () => new Promise<void>((end) => network.world.after(18_000, end))),
    );
    const alerts = network.alerts.filter((each) => each.includes('calls have waited'));
    const own = alerts.filter((each) => each.startsWith(`${site.other.status().self}:`));
    expect(own).toEqual([expect.stringContaining('have filled the disk of')]);
    expect(written).toBe(0);

    queue.work(({ data }) => void (done += Number(data !== 'last')), { concurrency: 4 });
    await network.until(() => done >= added);
    await network.until(() => !isPaused());
    await network.run(waiting);
    expect(written).toBeGreaterThan(0);
  },
);

it('sagas end and are removed while two disks are full, and new ones wait', OPTIONS, async () => {
  await using site = new OneMemberSite(1, 'keys', false);
  const { network } = site;
  await site.start();
  let pay = (_: string): void => {};
  const paid = new Promise<string>((resolve) => (pay = resolve));
  const order = saga('order', (ctx) => ctx.step('charge', { run: () => paid }));
  const sagas = await network.run(openSagas(site.other, [order]));
  const running = await network.run(sagas.start(order, 'running'));
  limitFollowers(site, 8 * MIB);
  const isPaused = () => site.other.status().problems!.some(({ message }) => /wait$/.test(message));
  for (let key = 0; !isPaused(); key += 1) {
    // The pause may begin before its alert arrives.
    await network.run(
      Promise.allSettled([
        site.other.put(`load/${key}`, site.incompressible(40_000), { timeoutMs: 1_000 }),
      ]),
    );
    await network.world.runFor(100);
  }

  pay('good');
  expect(await network.run(running.result())).toBe('good');
  await network.run(sagas.close());
  // The next worker inherits the ended saga only after it has opened.
  const next = await network.run(openSagas(site.other, [order], { retentionMs: 0 }));
  let hasStarted = false;
  const waiting = next.start(order, 'new').then(() => (hasStarted = true));
  await network.world.runFor(2_000);
  expect(await network.run(site.other.journal.head('saga:running'))).toBe(0);
  expect([isPaused(), hasStarted]).toEqual([true, false]);

  limitFollowers(site, 2 ** 30);
  await network.run(waiting);
});

it('one full follower pauses the cluster while another is down', OPTIONS, async () => {
  await using site = new OneMemberSite(1, 'keys', false);
  const { network, victim, leader } = site;
  await site.start();
  network.unreportedBytes = 32 * MIB;
  limit(site, victim, 35 * MIB);
  for (let key = 0; key < 20; key += 1)
    await network.run(site.other.put(`load/${key}`, site.incompressible(MIB / 5)));
  network.world.crash(THREE.find((id) => id !== victim && id !== leader)!);
  await network.world.runFor(5_000);
  await expect(network.run(site.other.put('key', 1, { timeoutMs: 2_000 }))).rejects.toMatchObject({
    code: 'CLUSTER_TIMEOUT',
  });
  await network.run(site.other.delete('load/0'));
});

it(
  'two full followers of a small shard are both rebuilt after its keys are deleted',
  OPTIONS,
  async () => {
    await using site = new OneMemberSite(1, 'store', false);
    await site.start();
    const { network, other } = site;
    const store = await network.run(other.store('s'));
    await network.run(store.put('kept', 'yes'));
    for (const id of THREE) if (id !== other.status().self) limit(site, id, 2 * MIB);
    const keys: string[] = [];
    for (let failures = 0; failures < 2;) {
      keys.push(`load/${keys.length}`);
      const put = store.put(keys.at(-1)!, site.incompressible(20_000));
      await network.run(put.catch(() => (failures += 1)));
    }
    for (const key of keys) await network.run(store.delete(key));

    await network.world.runFor(40_000);
    expect(await site.problems()).toEqual([]);
    await network.run(store.put('afterwards', site.incompressible(20_000)));
    expect(await network.run(store.get('kept'))).toBeDefined();
  },
);
