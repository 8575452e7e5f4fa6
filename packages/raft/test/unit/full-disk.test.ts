/** A member survives a full disk without losing acknowledged writes. */
import { ManualClock } from '@ds/clock/memory';
import { type KeyValueStore, StorageError } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { openCoordinationMachine } from '../../src/coordination.ts';
import { openKvStateMachine, openRaftLog, openRaftNode, type RaftNode } from '../../src/index.ts';
import { createRaftKv } from '../../src/kv.ts';

const KIB = 1024;
const LARGE = new Uint8Array(KIB);
const TOTAL = Uint8Array.of(0);

class Members {
  readonly clock = new ManualClock();
  readonly network = new MemoryNetwork({ clock: this.clock });
  readonly disks = new Map<string, MemoryFileSystem>();
  readonly problems: string[] = [];
  readonly #all: readonly string[];

  constructor(...all: readonly string[]) {
    this.#all = all;
  }

  async open(self: string, store: KeyValueStore = new MemoryStore()): Promise<RaftNode> {
    const fileSystem = this.disks.get(self) ?? new MemoryFileSystem({ maxBytes: 256 * KIB });
    this.disks.set(self, fileSystem);
    const identity = { self, clusterId: 'test' };
    const where = { fileSystem, directory: 'log', segmentBytes: 8 * KIB };
    const log = await openRaftLog({ ...where, ...identity });
    // Counts the commands it has applied.
    const machine = await openKvStateMachine({
      store,
      apply: (transaction) => {
        const total = Uint8Array.of((transaction.get(TOTAL)?.[0] ?? 0) + 1);
        transaction.put(TOTAL, total);
        return total;
      },
    });
    const onProblem = (problem: string) => this.problems.push(problem);
    const ports = { transport: this.network.join(self), clock: this.clock, log, machine };
    return openRaftNode({ ...identity, members: this.#all, bootstrap: true, ...ports, onProblem });
  }

  /** Fills the disk. The returned function frees the space. */
  fill(id: string): () => void {
    const disk = this.disks.get(id)!;
    const file = disk.open('ballast', { mode: 'create' });
    for (let size = 256 * KIB; size >= 64; size /= 2) {
      try {
        for (;;) file.preallocate(file.size() + size);
      } catch {}
    }
    return () => {
      file.close();
      disk.remove('ballast');
    };
  }

  async until(holds: () => boolean): Promise<void> {
    for (let ms = 0; !holds(); ms += 10) {
      if (ms > 30_000) throw new Error('timed out waiting for the condition');
      this.clock.advance(10);
      for (let turn = 0; turn < 30; turn += 1) await Promise.resolve();
    }
  }

  async done<T>(promise: Promise<T>): Promise<T> {
    let isOver = false;
    const over = () => {
      isOver = true;
    };
    promise.then(over, over);
    await this.until(() => isOver);
    return promise;
  }
}

it('a single member rejects proposals on a full disk, and accepts them once space is freed', async () => {
  const members = new Members('a');
  const node = await members.open('a');
  await members.done(node.readIndex());
  const giveBack = members.fill('a');
  let taken = 0;
  const propose = async () => {
    await members.done(node.propose(LARGE));
    taken += 1;
  };
  const fill = async () => {
    for (;;) await propose();
  };
  await expect(fill()).rejects.toMatchObject({ code: 'RAFT_OVERLOADED' });
  expect(taken).toBeLessThan(8);
  await expect(propose()).rejects.toMatchObject({ code: 'RAFT_OVERLOADED' });
  expect(node.status()).toMatchObject({
    state: 'open',
    problem: expect.stringContaining('disk full'),
    problems: [{ kind: 'disk-full' }],
  });
  giveBack();
  await members.until(() => node.status().problem === undefined);
  // The refused ones are not applied.
  expect(await members.done(node.propose(LARGE))).toEqual(Uint8Array.of(taken + 1));
  await members.done(node.close());
  const where = { fileSystem: members.disks.get('a')!, directory: 'log' };
  const log = await openRaftLog({ ...where, self: 'a', clusterId: 'test' });
  expect(log.recovered().lastIndex).toBeGreaterThan(taken + 1);
  await log.close();
});

it('a leader with a full disk transfers leadership, and catches up once space is freed', async () => {
  const members = new Members('a', 'b', 'c');
  const nodes = await Promise.all(['a', 'b', 'c'].map((id) => members.open(id)));
  const leader = () =>
    nodes
      .filter((node) => node.status().role === 'leader')
      .sort((one, other) => other.status().term - one.status().term)[0];
  await members.until(() => leader() !== undefined);
  const full = leader()!;
  const giveBack = members.fill(full.self);
  for (let i = 0; i < 30; i += 1) {
    await members.until(() => leader() !== undefined);
    await members.done(leader()!.propose(LARGE)).catch(() => {});
  }
  const next = leader()!;
  expect(next.self).not.toBe(full.self);
  expect(full.status().state).toBe('open');
  expect(full.status().durableIndex).toBeLessThan(next.status().commitIndex);
  giveBack();
  await members.until(() => full.status().appliedIndex === next.status().appliedIndex);
});

it('a state machine whose store is full applies each command once', async () => {
  const members = new Members('a');
  const store = new MemoryStore();
  const node = await members.open('a', store);
  await members.done(node.readIndex());
  const write = store.write.bind(store);
  store.write = () => Promise.reject(new StorageError('STORAGE_FULL', 'no space left'));
  const uncertain = { code: 'RAFT_UNCERTAIN' };
  await expect(members.done(node.propose(LARGE))).rejects.toMatchObject(uncertain);
  store.write = write;
  await members.until(() => node.status().problem === undefined);
  expect(await members.done(node.propose(LARGE))).toEqual(Uint8Array.of(2));
});

it.each(['abc', 'bc'])('with the disks of %s full, reads and deletes continue', async (full) => {
  const all = ['a', 'b', 'c'];
  const members = new Members(...all);
  const { clock } = members;
  const open = async (self: string) => {
    const fileSystem = new MemoryFileSystem({ maxBytes: 256 * KIB });
    members.disks.set(self, fileSystem);
    const identity = { self, clusterId: 'test' };
    const log = await openRaftLog({
      ...identity,
      fileSystem,
      directory: 'log',
      segmentBytes: 32 * KIB,
    });
    const machine = await openCoordinationMachine({ store: new MemoryStore() });
    const ports = { transport: members.network.join(self), clock, machine };
    const electionPriority = self === 'a' ? 1 : 0;
    const node = await openRaftNode({
      ...identity,
      ...ports,
      log,
      members: all,
      bootstrap: true,
      electionPriority,
      onProblem() {},
    });
    return { node, kv: createRaftKv({ ...ports, node }) };
  };
  const opened = await Promise.all(all.map(open));
  const { kv } = opened[1]!;
  await members.done(kv.put('kept', 'v'));
  const giveBack = [...full].map((id) => members.fill(id));
  const fill = async () => {
    for (let i = 0; i < 200; i += 1) await members.done(kv.put(`k${i}`, new Uint8Array(300)));
  };
  await expect(fill()).rejects.toMatchObject({ code: 'KV_UNAVAILABLE', message: /full/ });
  for (const [i, member] of opened.entries()) {
    await members.done(member.kv.delete(`k${i}`));
    expect(await members.done(member.kv.get(`k${i}`))).toBeUndefined();
    expect(await members.done(member.kv.get('kept'))).toBeDefined();
  }
  for (const free of giveBack) free();
  await members.until(() => opened.every(({ node }) => node.status().problems.length === 0));
  await members.until(() => !opened[1]!.node.isOutOfSpace);
  await members.done(kv.put('afterwards', 'v'));
});
