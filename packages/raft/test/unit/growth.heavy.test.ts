/** Memory and disk use stay bounded over a long history and while members are offline. */
import { ManualClock } from '@ds/clock/memory';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { openKvStateMachine, openRaftLog, openRaftNode } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import type { RaftNodeHandle } from '../../src/node/open-node.ts';
import { Group } from './group.ts';
import { Hosts } from './hosts.ts';

const ALL = ['a', 'b', 'c'];

it('the log stays bounded by compaction, and is opened one segment at a time', async () => {
  const fileSystem = new MemoryFileSystem();
  const clock = new ManualClock();
  const where = { fileSystem, directory: 'log', self: 'a', clusterId: 'growth' };
  const log = await openRaftLog({ ...where, segmentBytes: 16_384 });
  const machine = await openKvStateMachine({
    store: new MemoryStore(),
    apply: () => new Uint8Array(),
  });
  const transport = new MemoryNetwork({ clock }).join('a');
  const identity = { self: 'a', members: ['a'], clusterId: 'growth' };
  const settings = { snapshotEveryBytes: 100_000 };
  const node = await openRaftNode({
    bootstrap: true,
    ...identity,
    ...settings,
    clock,
    transport,
    log,
    machine,
  });
  const settle = async (): Promise<void> => {
    for (let turn = 0; turn < 40; turn += 1) await Promise.resolve();
  };
  for (let i = 0; i < 10 && node.status().role !== 'leader'; i += 1) {
    clock.advance(100);
    await settle();
  }
  let largest = 0;
  for (let i = 0; i < 1_000; i += 1) {
    const written = node.propose(new Uint8Array(2_000));
    await settle();
    await written;
    largest = Math.max(largest, log.bytes);
  }
  expect(largest).toBeLessThan(200_000);
  const closed = node.close();
  await settle();
  await closed;
  // No single read during recovery may exceed one segment.
  const open = fileSystem.open.bind(fileSystem);
  let largestRead = 0;
  fileSystem.open = (path, options) => {
    const file = open(path, options);
    const read = file.read.bind(file);
    file.read = (at, bytes) => {
      largestRead = Math.max(largestRead, bytes.length);
      return read(at, bytes);
    };
    return file;
  };
  await (await openRaftLog({ ...where, segmentBytes: 16_384 })).close();
  expect(largestRead).toBeLessThanOrEqual(16_384);
});

it('aborted reads use no memory, however long there is no leader', async () => {
  const hosts = new Hosts();
  const node = await hosts.open('a', ALL);
  const read = (signal?: AbortSignal) => node.readIndex({ signal });
  for (let i = 0; i < 5_000; i += 1) {
    const caller = new AbortController();
    const given = read(caller.signal).catch(() => 'given up');
    for (let turn = 0; turn < 3; turn += 1) await Promise.resolve();
    caller.abort();
    expect(await given).toBe('given up');
  }
  expect((node as RaftNodeHandle).core.status().pendingReads).toBeLessThan(2_000);
  // Reads that are still pending are served.
  const waiting = read();
  const others = await Promise.all(['b', 'c'].map((id) => hosts.open(id, ALL)));
  await hosts.leader(node, ...others);
  expect(await hosts.done(waiting)).toBeGreaterThan(0);
});

it('a member with a hung disk defers only one message of each kind', () => {
  const group = new Group({ a: {}, b: {}, c: {} });
  group.slowDisks.add('c');
  group.elect('a');
  for (let beats = 0; beats < 1_000; beats += 1) {
    group.tick('a', 10);
    group.settle();
  }
  group.persist('c');
  expect(group.inFlight.length).toBeLessThan(10);
  group.settle();
  expect(group.core('a').matchIndex('c')).toBe(1);
});

it('the snapshot held for an unresponsive follower is released', async () => {
  const hosts = new Hosts();
  const held = new Set<number>();
  const open = async (id: string) => {
    const store = new MemoryStore();
    const machine = await openKvStateMachine({ store, apply: (_, command) => command });
    const snapshot = machine.snapshot.bind(machine);
    machine.snapshot = () => {
      const taken = snapshot();
      held.add(taken.index);
      const release = (): void => {
        held.delete(taken.index);
        taken.release();
      };
      return { ...taken, release };
    };
    return hosts.open(id, ALL, { machine, snapshotEveryEntries: 20, compactionTailEntries: 2 });
  };
  const nodes = await Promise.all(ALL.map(open));
  const leader = await hosts.leader(...nodes);
  await hosts.shut(nodes.find((node) => node !== leader)!);
  const propose = async (): Promise<void> => {
    for (let i = 0; i < 50; i += 1) await hosts.done(leader.propose(Uint8Array.of(i)));
  };
  await propose();
  const [old] = held;
  expect(old).toBeGreaterThan(0);
  await propose();
  await hosts.until(() => !held.has(old!), 120_000);
  expect(held.size).toBeLessThan(2);
});

it('a follower whose apply lags keeps the backlog in the log, not in memory', async () => {
  const hosts = new Hosts();
  const log = new MemoryRaftLog();
  let readBack = 0;
  const read = log.read.bind(log);
  log.read = (...range) => {
    const entries = read(...range);
    readBack += entries.length;
    return entries;
  };
  const machine = await openKvStateMachine({
    store: new MemoryStore(),
    apply: (_, command) => command,
  });
  const apply = machine.apply.bind(machine);
  let goOn = (): void => {};
  const working = new Promise<void>((resolve) => {
    goOn = resolve;
  });
  machine.apply = (entries, areOwn) => working.then(() => apply(entries, areOwn));
  const settings = { maxCacheBytes: 10_000 };
  const leader = await hosts.open('a', ['a', 'b'], settings);
  const behind = await hosts.open('b', ['a', 'b'], {
    ...settings,
    electionPriority: 0,
    log,
    machine,
  });
  await hosts.leader(leader);
  for (let i = 0; i < 200; i += 1) await hosts.done(leader.propose(new Uint8Array(1_000)));
  goOn();
  await hosts.until(() => behind.status().appliedIndex === leader.status().appliedIndex);
  expect(readBack).toBeGreaterThan(180);
});
