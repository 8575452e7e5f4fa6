/** Programs written for earlier releases keep working. */
import { ManualClock } from '@ds/clock/memory';
import { alteredFileSystem } from '@ds/sim/engines';
import type { BasicFileSystem, Bounds } from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it } from 'vitest';
import {
  acquireLock,
  decodeAnswer,
  decodeResult,
  encodeCommand,
  LeaseClock,
  openCoordinationMachine,
} from '../../src/coordination.ts';
import {
  continueAlone,
  forceNewCluster,
  openKvStateMachine,
  openRaftLog,
  openRaftNode,
  openStoreMachine,
  RaftClient,
  RaftError,
  type RaftNode,
} from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';

async function pass(clock: ManualClock, ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 50) {
    clock.advance(50);
    for (let turn = 0; turn < 50; turn += 1) await Promise.resolve();
  }
}

/** Measures the lifetime of a 3 s lease. A wrapped state machine does not receive `opened`. */
async function lifetimeMs(intervalMs: number, isWrapped = false): Promise<number> {
  const clock = new ManualClock();
  const machine = await openCoordinationMachine({ store: new MemoryStore() });
  if (isWrapped) Object.assign(machine, { opened: undefined });
  await using node = await openRaftNode({
    self: 'a',
    members: ['a'],
    clusterId: 'test',
    clock,
    machine,
    transport: new MemoryNetwork({ clock }).join('a'),
    log: new MemoryRaftLog(),
  });
  const leaseClock = new LeaseClock({ node, machine, clock, intervalMs });
  await pass(clock, 1_000);
  const granted = node.propose(encodeCommand({ kind: 'grant', ttlMs: 3_000 }));
  await pass(clock, 50);
  await granted;
  let ms = 50;
  for (; machine.leases > 0 && ms < 10_000; ms += 50) await pass(clock, 50);
  leaseClock.close();
  return ms;
}

describe('LeaseClock', () => {
  it("does not count time a second time beside the machine's own clock", async () => {
    const ms = await lifetimeMs(500);
    expect(ms).toBeGreaterThanOrEqual(3_000);
    expect(ms).toBeLessThanOrEqual(4_600);
  });

  it('expires the leases of a machine that runs no clock of its own', async () => {
    const ms = await lifetimeMs(500, true);
    expect(ms).toBeGreaterThanOrEqual(3_000);
    expect(ms).toBeLessThanOrEqual(4_600);
  });

  it('advances time at intervalMs, reports a failed node, and stops when closed', async () => {
    const clock = new ManualClock();
    const failure = new RaftError('RAFT_FAILED', 'the disk has failed');
    const node = {
      status: () => ({ role: 'leader', state: 'open' }),
      onChange: () => () => {},
      propose: () => Promise.reject(failure),
    } as unknown as RaftNode;
    const errors: unknown[] = [];
    const options = { node, clock, machine: { leases: 1 } as never };
    expect(() => new LeaseClock({ ...options, intervalMs: 0 })).toThrow(RangeError);
    const leaseClock = new LeaseClock({
      ...options,
      intervalMs: 100,
      onError: (error) => errors.push(error),
    });
    await pass(clock, 200);
    leaseClock.close();
    await pass(clock, 1_000);
    expect(errors).toEqual([failure, failure]);
  });
});

it('a log reopens on a file system without resolve() and lock ids', async () => {
  const inner = new MemoryFileSystem();
  const lock: BasicFileSystem['lock'] = (path) => {
    const held = inner.lock(path);
    return { path, release: () => held.release() };
  };
  const { resolve: _, ...calls } = alteredFileSystem(inner, {});
  const options = { fileSystem: { ...calls, lock }, directory: 'log', self: 'a', clusterId: 'c' };
  await (await openRaftLog(options)).close();
  const names = inner.list('log');
  await (await openRaftLog(options)).close();
  expect(inner.list('log')).toEqual(names);
  expect(names.join()).not.toMatch(/undefined|NaN/);
});

it('a lease takes only its own keys with it on a store that ignores `prefix`', async () => {
  class EarlierStore extends MemoryStore {
    override range({ prefix: _, ...bounds }: Bounds = {}) {
      return super.range(bounds);
    }
  }
  const clock = new ManualClock();
  const machine = await openCoordinationMachine({ store: new EarlierStore() });
  await using node = await openRaftNode({
    self: 'a',
    members: ['a'],
    clusterId: 'test',
    clock,
    machine,
    transport: new MemoryNetwork({ clock }).join('a'),
    log: new MemoryRaftLog(),
  });
  await pass(clock, 1_000);
  const execute = async (command: Uint8Array): Promise<Uint8Array> => {
    const [answer] = await Promise.all([node.propose(command), pass(clock, 50)]);
    return answer;
  };
  await execute(encodeCommand({ kind: 'put', key: 'other', value: 'kept' }));
  const lock = await acquireLock({ key: 'lock', ttlMs: 3_000, clock, execute });
  expect([...machine.entries('lo')]).toHaveLength(1);
  await lock.release();
  expect([machine.lookup('lock'), machine.lookup('other') !== undefined]).toEqual([
    undefined,
    true,
  ]);
});

it('deprecated exports, options and status fields still work', async () => {
  expect([continueAlone, openStoreMachine, decodeAnswer]).toEqual([
    forceNewCluster,
    openKvStateMachine,
    decodeResult,
  ]);
  const clock = new ManualClock();
  const transport = new MemoryNetwork({ clock }).join('a');
  await using member = await openRaftNode({
    self: 'a',
    members: ['a', 'b'],
    clusterId: 'test',
    clock,
    transport,
    foundAlone: true,
    log: new MemoryRaftLog(),
    machine: await openStoreMachine({ store: new MemoryStore(), apply: (_, command) => command }),
  });
  expect(member.status()).toMatchObject({ applicants: [], joinRequests: [] });
  expect(member.status().configuration.voters).toContain('a');

  const door = { transport: new MemoryNetwork({ clock }).join('a'), query: (it: Uint8Array) => it };
  const options = { servers: ['a'], transport, clock, door };
  expect(() => new RaftClient(options)).toThrow(/proxy requires member/);
  expect(() => new RaftClient({ ...options, member, proxy: door })).toThrow(/pass only one/);
  await new RaftClient({ ...options, member }).close();
});
