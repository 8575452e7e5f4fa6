/** One backup of several groups. simulation/service-backup-scenario.ts takes it under faults. */
import { type NodeEnvironment, World } from '@ds/sim';
import { expect, it, onTestFinished, vi } from 'vitest';
import { RaftDriver } from '../../src/driver/driver.ts';
import { backupRaftGroup, backupRaftMember, verifyRaftBackup } from '../../src/index.ts';
import { RaftNodeHandle } from '../../src/node/open-node.ts';
import { collect, finish, runOn } from '../simulation/backup-scenario.ts';
import {
  checkBackup,
  NODES,
  openService,
  restoreService,
  type Service,
  startCallers,
} from '../simulation/busy-service.ts';

async function service({ hasRing = true } = {}) {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  for (const id of NODES) world.addNode(id, (host) => openService(host, { hasRing }));
  const { transport, clock, random }: NodeEnvironment = await runOn(world, 'job', (host) => host);
  const callers = await startCallers(world);
  return {
    world,
    callers,
    on: (id: string) => world.node<Service>(id).handle,
    done: <T>(promise: Promise<T>) => finish(world, promise),
    ofJob: (name: string | string[], timeoutMs = 30_000) =>
      backupRaftGroup({ name, members: NODES, transport, clock, random, timeoutMs }),
  };
}

type Place = Awaited<ReturnType<typeof service>>;

const namesIn = async (backup: Uint8Array) =>
  (await verifyRaftBackup(backup)).groups.map(({ name }) => name).join('');

it.each<[string, boolean, (place: Place) => AsyncIterable<Uint8Array>]>([
  ['a job names one group of a ring', true, ({ ofJob }) => ofJob('y')],
  ['a job names groups without a ring', false, ({ ofJob }) => ofJob(['y', 'x', 'z', 'x'])],
  ['a node passes one member of a ring', true, ({ on }) => backupRaftMember(on('b').y)],
  [
    'a node passes members without a ring',
    false,
    ({ on }) => backupRaftMember([on('b').y, on('b').x, on('b').z]),
  ],
])('a backup is of one instant, and barely delays writes, if %s', async (_, hasRing, take) => {
  const place = await service({ hasRing });
  const { world, callers, done } = place;
  const acknowledged = { ...callers.acknowledged };
  callers.longestWriteMs = 0;
  const backup = await done(collect(take(place)));
  await world.runFor(100);
  expect(callers.longestWriteMs).toBeLessThan(100);

  world.crash('callers');
  expect(await namesIn(backup)).toBe('yxz');
  await checkBackup(world, backup, acknowledged);
});

it('a backup of one group holds no write', async () => {
  const { done, ofJob } = await service({ hasRing: false });
  const hold = vi.spyOn(RaftDriver.prototype, 'holdProposals');
  onTestFinished(() => hold.mockRestore());
  expect(await namesIn(await done(collect(ofJob('y'))))).toBe('y');
  expect(hold).not.toHaveBeenCalled();
});

it('a job that dies during the hold delays writes for a second, and fails none', async () => {
  const { world, callers, ofJob } = await service();
  const hold = vi.spyOn(RaftDriver.prototype, 'holdProposals');
  onTestFinished(() => hold.mockRestore());
  void Promise.allSettled([collect(ofJob('x'))]);
  await world.runUntil(() => hold.mock.calls.length > 0, { withinMs: 1_000 });
  world.crash('job');

  callers.longestWriteMs = 0;
  await world.runFor(1_200);
  expect(callers.longestWriteMs).toBeGreaterThan(900);
  expect(callers.longestWriteMs).toBeLessThan(1_100);
  expect(callers.errors).toEqual([]);
});

it('a hold that follows another in the same instant lets its writes through', async () => {
  const { world, on, done } = await service({ hasRing: false });
  world.crash('callers');
  const leader = on(on('a').x.status().leader!).x;
  await done(leader.propose(['cy', 0]));
  const driver = RaftNodeHandle.driverOf(leader.node as RaftNodeHandle);
  const { signal } = new AbortController();
  void driver.holdProposals(signal);
  let isApplied = false;
  void leader.propose(['cy', 1]).then(() => (isApplied = true));
  await world.runFor(900);
  expect(isApplied).toBe(false);

  driver.releaseProposals();
  void driver.holdProposals(signal);
  await world.runFor(50);
  expect(isApplied).toBe(true);
});

it('a backup of busy groups whose leaders do not hold fails, and names them', async () => {
  const { done, ofJob } = await service();
  const hold = vi.spyOn(RaftDriver.prototype, 'holdProposals').mockResolvedValue();
  onTestFinished(() => hold.mockRestore());
  await expect(done(collect(ofJob('x', 500)))).rejects.toThrow(/of x, y, z .*' changed or failed/);
});

it.each([
  ['x', /'x' was possible within 500 ms: '.' answers, but gives no snapshot/],
  [['x', 'y'], /'x' changed or failed/],
])('a backup of %s fails in time if no member can read its state', async (name, message) => {
  const { world, on, done, ofJob } = await service({ hasRing: false });
  world.crash('callers');
  for (const id of NODES) {
    vi.spyOn(on(id).x.machine, 'snapshot').mockImplementation(() => {
      throw new Error('a block is corrupt');
    });
  }
  await expect(done(collect(ofJob(name, 500)))).rejects.toThrow(message);
});

it('a backup fails if a member cannot read its state beyond the first part', async () => {
  const { world, on, done, ofJob } = await service({ hasRing: false });
  world.crash('callers');
  for (const id of NODES) {
    const { machine } = on(id).x;
    const snapshot = machine.snapshot.bind(machine);
    vi.spyOn(machine, 'snapshot').mockImplementation(() => ({
      ...snapshot(),
      *chunks() {
        yield new Uint8Array(1_000);
        throw new Error('a block is corrupt');
      },
    }));
  }
  for (const backup of [ofJob('x'), backupRaftMember(on('a').x)]) {
    await expect(done(collect(backup))).rejects.toThrow(/the backup is incomplete/);
  }
});

it('the later groups keep their snapshots while the reader is slow', async () => {
  const { world, on, done, ofJob } = await service();
  world.crash('callers');
  await done(on('a').z.propose(['cy', 1]));
  const stream = ofJob('x');
  const header = (await done(stream.next())).value!;
  await done(on('a').z.propose(['cy', 2]));
  await world.runFor(15_000);

  const { z } = await restoreService(world, Buffer.concat([header, await done(collect(stream))]));
  expect(z.cy).toBe(1);
});

it('a group that is closed on one node is still backed up, but not by that node', async () => {
  const { world, on, done, ofJob } = await service();
  world.crash('callers');
  await done(on('a').z.close());
  expect(await namesIn(await done(collect(ofJob('x'))))).toBe('xyz');
  await expect(done(collect(backupRaftMember(on('a').x)))).rejects.toThrow('not open on this one');

  await done(on('b').z.close());
  await expect(done(collect(ofJob('x', 500)))).rejects.toThrow("a majority of the group 'z'");
  await done(on('c').z.close());
  expect(await namesIn(await done(collect(ofJob('x'))))).toBe('xy');
});

it('a job whose links are too slow to identify the members still gets all groups', async () => {
  const { world, done, ofJob } = await service();
  world.crash('callers');
  for (const id of NODES) world.link(id, 'job').configure({ delay: { kind: 'constant', ms: 600 } });
  expect(await namesIn(await done(collect(ofJob('x'))))).toBe('xyz');
});

it('two members of one name are refused', async () => {
  const { on, done } = await service({ hasRing: false });
  const backup = collect(backupRaftMember([on('a').x, on('b').x]));
  await expect(done(backup)).rejects.toThrow("two members have the name 'x'");
});
