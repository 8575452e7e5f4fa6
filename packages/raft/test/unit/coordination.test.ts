import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, it } from 'vitest';
import {
  acquireLock,
  type CoordinationMachine,
  decodeResult,
  encodeCommand,
  openCoordinationMachine,
  openLease,
} from '../../src/coordination.ts';
import { openRaftNode, type RaftNode } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

async function settle(): Promise<void> {
  for (let turn = 0; turn < 50; turn += 1) await Promise.resolve();
}

async function pass(clock: ManualClock, ms: number): Promise<void> {
  for (let i = 0; i < ms; i += 50) {
    clock.advance(50);
    await settle();
  }
}

/** Lets time pass until `promise` settles. */
async function settled<T>(clock: ManualClock, promise: Promise<T>): Promise<T> {
  let isSettled = false;
  const settle = () => {
    isSettled = true;
  };
  promise.then(settle, settle);
  while (!isSettled) await pass(clock, 50);
  return promise;
}

/** A single-node cluster with a running lease clock. */
async function group(): Promise<[RaftNode, ManualClock]> {
  const clock = new ManualClock();
  const transport = new MemoryNetwork({ clock }).join('a');
  const machine = await openCoordinationMachine({ store: new MemoryStore() });
  const identity = { self: 'a', members: ['a'], clusterId: 'test' };
  const node = await openRaftNode({
    bootstrap: true,
    ...identity,
    transport,
    clock,
    log: new MemoryRaftLog(),
    machine,
  });
  await pass(clock, 100);
  return [node, clock];
}

describe('a lock', () => {
  const lock = (node: RaftNode, clock: ManualClock, owner: string, isCut = () => false) => ({
    key: bytes('lock'),
    owner: bytes(owner),
    clock,
    ttlMs: 3_000,
    execute: (command: Uint8Array) =>
      isCut() ? new Promise<never>(() => {}) : node.propose(command),
  });

  it('has one holder at a time, each with a higher token than the one before', async () => {
    const [node, clock] = await group();
    const first = await acquireLock(lock(node, clock, 'one'));
    const waiting = acquireLock(lock(node, clock, 'two'));
    let second: Awaited<typeof waiting> | undefined;
    waiting.then((held) => (second = held));
    await pass(clock, 10_000);
    expect([first.lost.aborted, second]).toEqual([false, undefined]);
    await first.release();
    await pass(clock, 2_000);
    expect(first.lost.aborted).toBe(true);
    expect(second?.token).toBeGreaterThan(first.token);
    await second?.release();
    await node.close();
  });

  it('is reported lost before another owner can acquire it', async () => {
    const [node, clock] = await group();
    let isCut = false;
    const first = await acquireLock(lock(node, clock, 'one', () => isCut));
    await pass(clock, 5_000);
    isCut = true;
    let lostAt = 0;
    first.lost.addEventListener('abort', () => (lostAt = clock.monotonic()));
    let heldAt = 0;
    acquireLock(lock(node, clock, 'two')).then(() => (heldAt = clock.monotonic()));
    await pass(clock, 10_000);
    expect(lostAt).toBeGreaterThan(0);
    expect(heldAt).toBeGreaterThan(lostAt);
    await node.close();
  });

  it('is freed when its holder dies, also after a failed leadership transfer', async () => {
    const clock = new ManualClock();
    const network = new MemoryNetwork({ clock });
    const machines = new Map<string, CoordinationMachine>();
    const nodes: RaftNode[] = [];
    for (const self of ['a', 'b', 'c']) {
      const machine = await openCoordinationMachine({ store: new MemoryStore() });
      machines.set(self, machine);
      const identity = { self, members: ['a', 'b', 'c'], clusterId: 'test' };
      const ports = { transport: network.join(self), clock, log: new MemoryRaftLog(), machine };
      nodes.push(await openRaftNode({ bootstrap: true, ...identity, ...ports }));
    }
    while (!nodes.some((node) => node.status().role === 'leader')) await pass(clock, 50);
    const leader = nodes.find((node) => node.status().role === 'leader')!;
    const [successor] = nodes.filter((node) => node !== leader);
    const dead = { ...lock(leader, clock, 'dead'), execute: leader.propose };
    let isGone = false;
    await settled(
      clock,
      acquireLock({
        ...dead,
        execute: (...ask) => (isGone ? new Promise(() => {}) : leader.propose(...ask)),
      }),
    );
    isGone = true;
    network.cut(leader.self, successor!.self);
    const handOver = leader.transferLeadership(successor!.self).then(
      () => 'done',
      (error) => error.code,
    );
    expect(await settled(clock, handOver)).toBe('RAFT_TRANSFER_FAILED');
    await pass(clock, 8_000);
    expect(machines.get(leader.self)!.lookup('lock')).toBe(undefined);
    await Promise.all(nodes.map((node) => settled(clock, node.close({ transfer: false }))));
  });

  it('can share a lease with other locks and be released separately', async () => {
    const [node, clock] = await group();
    const { execute, ...time } = lock(node, clock, 'one');
    const lease = await openLease({ execute, clock, ttlMs: 3_000 });
    const mail = await acquireLock({ ...time, execute, lease, key: 'mail' });
    const cron = await acquireLock({ ...time, execute, lease, key: 'cron' });
    await pass(clock, 10_000);
    await mail.release();
    expect([mail.lost.aborted, cron.lost.aborted]).toEqual([true, false]);
    const next = await acquireLock({ ...time, execute, key: 'mail' });
    expect(next.token).toBeGreaterThan(mail.token);
    await lease.release();
    expect(cron.lost.aborted).toBe(true);
    await next.release();
    await node.close();
  });

  it('is released if granted after its caller aborted, also on a shared lease', async () => {
    const [node, clock] = await group();
    const { execute } = lock(node, clock, 'one');
    const lease = await openLease({ execute, clock, ttlMs: 3_000 });
    let letPass = (): void => {};
    const late = async (command: Uint8Array): Promise<Uint8Array> => {
      await new Promise<void>((resolve) => (letPass = resolve));
      return node.propose(command);
    };
    const signal = AbortSignal.abort(new Error('enough'));
    const waiting = acquireLock({ key: 'cron', execute: late, lease, clock }, { signal });
    await expect(waiting).rejects.toThrow('enough');
    letPass();
    await settle();
    letPass();
    const next = await settled(clock, acquireLock({ key: 'cron', execute, clock }));
    expect(lease.lost.aborted).toBe(false);
    await next.release();
    await lease.release();
    await node.close();
  });

  it('revokes its lease if its caller aborted and the outcome is unknown', async () => {
    const [node, clock] = await group();
    const lease = await openLease({ execute: node.propose, clock, ttlMs: 3_000 });
    const execute = async (command: Uint8Array): Promise<Uint8Array> => {
      await node.propose(command);
      throw new Error('no answer');
    };
    const signal = AbortSignal.abort(new Error('enough'));
    const waiting = acquireLock({ key: 'cron', execute, lease, clock }, { signal });
    await expect(waiting).rejects.toThrow('enough');
    await settle();
    expect(lease.lost.aborted).toBe(true);
    const next = await settled(clock, acquireLock({ key: 'cron', execute: node.propose, clock }));
    await next.release();
    await node.close();
  });

  it('is reported lost in time despite slow responses: the lease counts from the request', async () => {
    const [node, clock] = await group();
    let isCut = false;
    const slow = async (command: Uint8Array): Promise<Uint8Array> => {
      if (isCut) return new Promise<never>(() => {});
      const answer = await node.propose(command);
      await sleep(clock, 1_400);
      return answer;
    };
    const first = await settled(
      clock,
      acquireLock({ key: 'cron', execute: slow, clock, ttlMs: 3_000 }),
    );
    let lostAt = 0;
    first.lost.addEventListener('abort', () => (lostAt = clock.monotonic()));
    await pass(clock, 1_000);
    isCut = true;
    let heldAt = 0;
    acquireLock({ key: 'cron', execute: node.propose, clock }).then(() => {
      heldAt = clock.monotonic();
    });
    await pass(clock, 10_000);
    expect(lostAt).toBeGreaterThan(0);
    expect(heldAt).toBeGreaterThan(lostAt);
    await node.close();
  });

  it('counts its lease from the request even if only the grant is slow', async () => {
    const [node, clock] = await group();
    let asked = 0;
    const execute = async (command: Uint8Array): Promise<Uint8Array> => {
      asked += 1;
      if (asked > 1) return new Promise<never>(() => {});
      const answer = await node.propose(command);
      await sleep(clock, 1_400);
      return answer;
    };
    const lease = await settled(clock, openLease({ execute, clock, ttlMs: 3_000 }));
    await pass(clock, 1_000);
    expect(lease.lost.aborted).toBe(false);
    await pass(clock, 700);
    expect(lease.lost.aborted).toBe(true);
    await node.close();
  });

  it('is released once, and a retried release does not affect the next holder', async () => {
    const [node, clock] = await group();
    const lease = await openLease({ execute: node.propose, clock, ttlMs: 3_000 });
    let isUnheard = false;
    const execute = async (command: Uint8Array): Promise<Uint8Array> => {
      const answer = await node.propose(command);
      if (isUnheard) throw new Error('no answer');
      return answer;
    };
    const first = await acquireLock({ key: 'cron', execute, lease, clock });
    isUnheard = true;
    const released = first.release();
    await settle();
    const next = await acquireLock({ key: 'cron', execute: node.propose, clock });
    isUnheard = false;
    await settled(clock, released);
    const onlyIf = { key: 'cron', version: next.token };
    const write = encodeCommand({ kind: 'put', key: 'last-run', value: 'now', onlyIf });
    expect(decodeResult(await node.propose(write)).status).toBe('ok');
    await Promise.all([next, lease].map((held) => held.release()));
    await node.close();
  });

  it('has a full lease even if the grant was delayed by an outage', async () => {
    const [node, clock] = await group();
    let isCut = true;
    const execute = async (command: Uint8Array): Promise<Uint8Array> => {
      while (isCut) await sleep(clock, 50);
      return node.propose(command);
    };
    const waiting = acquireLock({ key: 'cron', execute, clock, ttlMs: 3_000 });
    await pass(clock, 10_000);
    isCut = false;
    const held = await settled(clock, waiting);
    expect(held.lost.aborted).toBe(false);
    await held.release();
    await node.close();
  });

  it('is not returned if its lease ended before the response', async () => {
    const [node, clock] = await group();
    const lease = await openLease({ execute: node.propose, clock, ttlMs: 3_000 });
    const late = async (command: Uint8Array): Promise<Uint8Array> => {
      const answer = await node.propose(command);
      await lease.release();
      return answer;
    };
    const waiting = settled(clock, acquireLock({ key: 'cron', execute: late, lease, clock }));
    await expect(waiting).rejects.toMatchObject({ code: 'RAFT_UNCERTAIN' });
    await node.close();
  });

  it('is reported lost when the cluster reports its lease as ended', async () => {
    const [node, clock] = await group();
    const lease = await openLease({ execute: node.propose, clock, ttlMs: 3_000 });
    await node.propose(encodeCommand({ kind: 'revoke', lease: lease.id }));
    const waiting = acquireLock({ key: 'cron', execute: node.propose, lease, clock });
    await expect(waiting).rejects.toMatchObject({ code: 'RAFT_UNCERTAIN' });
    expect(lease.lost.aborted).toBe(true);
    await node.close();
  });

  it('leaves no unhandled rejection when requested with an aborted signal', async () => {
    const unhandled: unknown[] = [];
    const take = (error: unknown) => unhandled.push(error);
    process.on('unhandledRejection', take);
    const execute = () => Promise.reject(new Error('no group'));
    const signal = AbortSignal.abort(new Error('enough'));
    await expect(openLease({ execute }, { signal })).rejects.toThrow('enough');
    await new Promise((resolve) => setImmediate(resolve));
    process.off('unhandledRejection', take);
    expect(unhandled).toEqual([]);
  });

  it('fences off writes with the token of a lost lock', async () => {
    const [node, clock] = await group();
    const { execute } = lock(node, clock, 'one');
    const first = await acquireLock({ key: 'cron', execute, clock });
    const write = async (token: number): Promise<string> => {
      const onlyIf = { key: 'cron', version: token };
      const command = encodeCommand({ kind: 'put', key: 'last-run', value: 'now', onlyIf });
      return decodeResult(await node.propose(command)).status;
    };
    expect(await write(first.token)).toBe('ok');
    await first.release();
    expect(await write(first.token)).toBe('conflict');
    const second = await acquireLock({ key: 'cron', execute, clock });
    expect([await write(first.token), await write(second.token)]).toEqual(['conflict', 'ok']);
    await second.release();
    await node.close();
  });

  it('is acquired immediately by a member that watches its state machine', async () => {
    const clock = new ManualClock();
    const machine = await openCoordinationMachine({ store: new MemoryStore() });
    const identity = { self: 'a', members: ['a'], clusterId: 'test' };
    const transport = new MemoryNetwork({ clock }).join('a');
    const node = await openRaftNode({
      bootstrap: true,
      ...identity,
      transport,
      clock,
      log: new MemoryRaftLog(),
      machine,
    });
    await pass(clock, 100);
    const options = { key: 'cron', execute: node.propose, clock, machine, random: () => 0.99 };
    const first = await acquireLock(options);
    const waiting = acquireLock(options);
    await pass(clock, 5_000);
    const freedMs = clock.monotonic();
    await first.release();
    await settle();
    await (await waiting).release();
    expect(clock.monotonic()).toBe(freedMs);
    await node.close();
  });

  it('is rejected immediately when too many are held', async () => {
    const machine = await openCoordinationMachine({ store: new MemoryStore(), maxLeasedKeys: 1 });
    const execute = async (command: Uint8Array): Promise<Uint8Array> => {
      const index = machine.appliedIndex + 1;
      const entry = { index, term: 1, kind: 'command', tag: undefined, command } as const;
      const [result] = await machine.apply([entry]);
      return result!.ok ? result!.result : new Uint8Array(0);
    };
    const held = await acquireLock({ key: 'one', execute });
    await expect(acquireLock({ key: 'two', execute })).rejects.toMatchObject({
      code: 'RAFT_OVERLOADED',
    });
    await held.release();
  });

  it('writes nothing to the log while there are no leases', async () => {
    const [node, clock] = await group();
    const held = await acquireLock(lock(node, clock, 'one'));
    await held.release();
    const { appliedIndex } = node.status();
    await pass(clock, 60_000);
    expect(node.status().appliedIndex).toBe(appliedIndex);
    await node.close();
  });

  it('stops waiting when its caller aborts, and leaves no lease', async () => {
    const [node, clock] = await group();
    const first = await acquireLock(lock(node, clock, 'one'));
    const abort = new AbortController();
    const waiting = acquireLock(lock(node, clock, 'two'), { signal: abort.signal });
    const refused = expect(waiting).rejects.toThrow('enough');
    await pass(clock, 500);
    abort.abort(new Error('enough'));
    await refused;
    await first.release();
    await node.close();
  });

  it('can be released or aborted while the cluster is unreachable', async () => {
    const [node, clock] = await group();
    let isCut = false;
    const first = await acquireLock(lock(node, clock, 'one', () => isCut));
    const abort = new AbortController();
    const other = lock(node, clock, 'two', () => isCut);
    const refused = expect(acquireLock(other, { signal: abort.signal })).rejects.toThrow('enough');
    await pass(clock, 500);
    isCut = true;
    const releasedMs = clock.monotonic();
    abort.abort(new Error('enough'));
    await refused;
    await settled(clock, first.release());
    expect(clock.monotonic() - releasedMs).toBeLessThanOrEqual(3_050);
    await node.close();
  });
});
