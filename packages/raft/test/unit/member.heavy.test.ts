import { readFileSync } from 'node:fs';
import { type NodeEnvironment, World } from '@ds/sim';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openLsmStore } from '@ds/storage-lsm';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, expectTypeOf, it, onTestFinished } from 'vitest';
import { openOutcomes } from '../../src/apply/index.ts';
import {
  connectRaftGroup,
  openRaftMember,
  type RaftMemberOptions,
  type TypedTransaction,
} from '../../src/index.ts';
import { openObjectMachine } from '../../src/member/state/object-machine.ts';
import { openApplyingMember } from '../applying-member.ts';

const members = ['a', 'b', 'c'];

function portsOf({ transport, fileSystem, clock, random }: NodeEnvironment): RaftMemberOptions {
  const ports = { transport, fileSystem, clock, random };
  return { ...ports, members, bootstrap: true, directory: 'data', segmentBytes: 4_096 };
}

const openCounter = (options: RaftMemberOptions) =>
  openRaftMember({
    ...options,
    initial: { count: 0 },
    execute(state, by: number) {
      state.count += by;
      if (state.count < 0) throw new Error('the count must not be negative');
      return state.count;
    },
  });

async function simulate<Member>(open: (options: RaftMemberOptions) => Promise<Member>) {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  for (const id of members) world.addNode(id, (environment) => open(portsOf(environment)));
  await world.runFor(3_000);
  const settle = async <T>(call: Promise<T>): Promise<T> => {
    let isSettled = false;
    void Promise.allSettled([call]).then(() => (isSettled = true));
    await world.runUntil(() => isSettled, { withinMs: 10_000 });
    return call;
  };
  return { world, settle, on: (id: string) => world.node<Member>(id).handle };
}

/** A group of one, which needs no network. */
function alone(fileSystem = new MemoryFileSystem()): RaftMemberOptions {
  const quick = { electionTimeoutMs: 20, heartbeatIntervalMs: 5, segmentBytes: 4_096 };
  const transport = new MemoryNetwork().join('a');
  return { members: ['a'], bootstrap: true, transport, fileSystem, directory: 'data', ...quick };
}

describe('a member with an object', () => {
  it('lets a logged command call a method of Object on what it has stored, and keeps keys safe', async () => {
    type Fields = Record<string, unknown>;
    const member = await openApplyingMember({
      ...alone(),
      initial: { users: [] as Fields[] },
      apply(state, user: Fields) {
        state.users.push(user);
        if (user.scores) return ((user[user.scores as string] as Fields).score = 1);
        if (user.key) return typeof user[user.key as string];
        // biome-ignore lint/suspicious/noPrototypeBuiltins: old logs hold such commands
        const hasEmail = user.hasOwnProperty('email');
        if (user.pollutes) Object.assign(user.hasOwnProperty, { admin: true });
        return `${hasEmail} ${user.toString()} ${typeof user.constructor}`;
      },
    });
    onTestFinished(() => member.close());
    expect(await member.propose({ email: 'a' })).toBe('true [object Object] function');
    // An inherited name in a command turns the guard on.
    expect(await member.propose({ email: 'valueOf' })).toBe('true [object Object] undefined');
    expect(await member.propose({ key: 'hasOwnProperty' })).toBe('undefined');
    await expect(member.propose({ scores: 'toString' })).rejects.toThrow('undefined');
    await expect(member.propose({ pollutes: 'hasOwnProperty' })).rejects.toThrow('not extensible');
    expect(await member.query()).toEqual({
      users: [{ email: 'a' }, { email: 'valueOf' }, { key: 'hasOwnProperty' }],
    });
  });

  it('lets no word in a new command change what an object inherits', async () => {
    const run = (state: { notes: object[] }, text: string): string => {
      const note = { text };
      state.notes.push(note);
      return typeof note.constructor;
    };
    const code = { initial: { notes: [] }, execute: run };
    await using member = await openRaftMember({ ...alone(), ...code });
    expect(await member.propose('a builder')).toBe('undefined');
    expect(await member.propose('a constructor')).toBe('undefined');
  });

  it("shares a transport with a group whose name adds '-state' to its own", async () => {
    const { transport } = alone();
    for (const name of ['order', 'order-state']) {
      const member = await openCounter({ ...alone(), transport, name });
      onTestFinished(() => member.close());
      expect(await member.propose(1)).toBe(1);
    }
  });

  it('takes commands and queries on every member and from a client, with inferred types', async () => {
    const { world, settle, on } = await simulate(openCounter);
    for (const [i, id] of members.entries()) expect(await settle(on(id).propose(1))).toBe(i + 1);
    for (const id of members) expect(await settle(on(id).query())).toEqual({ count: 3 });
    const client = world.addNode('client', ({ transport, clock, random }) =>
      connectRaftGroup<ReturnType<typeof on>>({ members, transport, clock, random }),
    );
    await world.runFor(100);
    expect(await settle(client.handle.propose(2))).toBe(5);
    expect(await settle(client.handle.query())).toEqual({ count: 5 });
    expectTypeOf(client.handle.propose).parameter(0).toEqualTypeOf<number>();
    expectTypeOf(on('a').propose).returns.resolves.toEqualTypeOf<number>();
    expectTypeOf(on('a').query).returns.resolves.toEqualTypeOf<{ count: number }>();
  });

  it('queues a burst that exceeds the room of its client, and applies it in order', async () => {
    const { settle, on } = await simulate(openCounter);
    const follower = members.map(on).find((member) => member.status().role !== 'leader')!;
    const burst = Array.from({ length: 5_000 }, () => follower.propose(1));
    const controller = new AbortController();
    const aborted = follower.propose(1, { signal: controller.signal });
    controller.abort(new Error('too late'));
    await expect(aborted).rejects.toThrow('too late');
    const counts = await settle(Promise.all(burst));
    expect(counts.findIndex((count, i) => count !== i + 1)).toBe(-1);
    expect(await settle(follower.query())).toEqual({ count: 5_000 });
  });

  it('undoes a command that throws, and rejects one that JSON would change', async () => {
    const { settle, on } = await simulate(openCounter);
    await expect(settle(on('a').propose(-1))).rejects.toMatchObject({
      code: 'RAFT_REFUSED',
      message: 'the count must not be negative',
    });
    await expect(on('a').propose(Number.NaN)).rejects.toThrow('propose: the command must be');
    expect(await settle(on('b').query())).toEqual({ count: 0 });
  });

  it('compacts its log on demand, and brings a member that was down up to date', async () => {
    const { world, settle, on } = await simulate(openCounter);
    world.crash('c');
    for (let i = 0; i < 5; i += 1) await settle(on('a').propose(1));
    await world.runFor(2_000);
    for (const id of ['a', 'b']) {
      expect(await settle(on(id).takeSnapshot())).toBe(on(id).status().appliedIndex);
      expect(on(id).status().firstIndex).toBe(on(id).status().appliedIndex + 1);
    }
    world.restart('c');
    await world.runFor(3_000);
    for (const id of members) world.restart(id);
    await world.runFor(3_000);
    for (const id of members) expect(await settle(on(id).query())).toEqual({ count: 5 });
  });

  it('frees its directory and channels when it closes, and reports a damaged state', async () => {
    const fileSystem = new MemoryFileSystem();
    const options = alone(fileSystem);
    for (const count of [1, 2]) {
      const counter = await openCounter(options);
      expect(await counter.propose(1)).toBe(count);
      await Promise.all([counter.close(), counter.close()]);
      await expect(counter.propose(1)).rejects.toMatchObject({ code: 'RAFT_CLOSED' });
    }
    const file = fileSystem.open('data/state', { mode: 'write' });
    file.write(50, Uint8Array.of(0xff));
    file.close();
    for (const _ of [1, 2]) {
      await expect(openCounter(options)).rejects.toMatchObject({ code: 'RAFT_CORRUPT' });
    }
  });

  it('saves a state that spans several records', async () => {
    const options = {
      ...alone(),
      initial: {} as Record<string, string>,
      query: (state: Record<string, string>) => Object.values(state).join('').length,
    };
    const execute = (state: Record<string, string>, key: string): void =>
      void (state[key] = 'é'.repeat(2 ** 18));
    const first = await openRaftMember({ ...options, execute });
    for (const key of 'abcd') await first.propose(key);
    await first.takeSnapshot();
    await first.close();
    const second = await openRaftMember({ ...options, execute });
    onTestFinished(() => second.close());
    expect(await second.query()).toBe(2 ** 20);
  });

  it('reads the state file of format 2', async () => {
    const fileSystem = new MemoryFileSystem();
    fileSystem.mkdir('data');
    const golden = readFileSync(new URL('../golden/object-state-2', import.meta.url));
    fileSystem.open('data/state', { mode: 'create' }).write(0, golden);
    const apply = (): Uint8Array => new Uint8Array(0);
    const outcomes = openOutcomes(fileSystem, 'data', {});
    const location = { fileSystem, directory: 'data' };
    const machine = await openObjectMachine({ ...location, outcomes, initial: {}, apply });
    expect(machine).toMatchObject({ state: { count: 7 }, appliedIndex: 3, sessions: 1 });
  });
});

describe('a member with a store', () => {
  const openStore = async () => new MemoryStore();

  it('applies commands to typed keys, and by default answers with the value of a key', async () => {
    const execute = (store: TypedTransaction<number>, name: string): void =>
      store.put(['visits', name], (store.get(['visits', name]) ?? 0) + 1);
    const { settle, on } = await simulate((ports) =>
      openRaftMember({ ...ports, openStore, execute }),
    );
    for (const id of members) expect(await settle(on(id).propose('ada'))).toBeUndefined();
    expect(await settle(on('b').query(['visits', 'ada']))).toBe(3);
    expect(await settle(on('c').query('nobody'))).toBeUndefined();
    expectTypeOf(on('a').query).returns.resolves.toEqualTypeOf<number | undefined>();
  });

  it('passes bytes through with the encoding raw', async () => {
    const member = await openRaftMember({
      ...alone(),
      openStore,
      encoding: 'raw',
      apply(store, command) {
        store.put(command, command);
        return command;
      },
    });
    onTestFinished(() => member.close());
    const bytes = Uint8Array.of(0xff, 0);
    expect([await member.propose(bytes), await member.query(bytes)]).toEqual([bytes, bytes]);
  });
});

it.each([
  [{}, 'must have one state'],
  [{ initial: {}, openStore: () => {} }, 'must have one state'],
  [{ initial: {}, execute: undefined }, 'execute is required'],
  [{ initial: {}, execute: undefined, apply() {} }, 'under both names'],
  [{ openStore() {}, execute: undefined, apply() {} }, 'under both names'],
  [{ initial: 0 }, 'such as { count: 0 }'],
  [{ initial: { since: new Date(0) } }, 'initial.since must be what JSON can hold'],
  [{ initial: {}, self: 'b' }, 'is not among the members'],
])('the options %j are rejected before a file is written', async (state, message) => {
  const fileSystem = new MemoryFileSystem();
  const options = { ...alone(fileSystem), execute: () => 1, ...state };
  await expect(openRaftMember(options as never)).rejects.toThrow(message);
  expect(fileSystem.list('.')).toEqual([]);
});

it('a directory is refused with the other kind of state, and stays usable', async () => {
  const openStored = (options: RaftMemberOptions) =>
    openRaftMember({
      ...options,
      openStore: openLsmStore,
      execute: (_, by: number) => by,
    });
  for (const [open, other] of [
    [openCounter, openStored],
    [openStored, openCounter],
  ] as const) {
    const options = alone();
    for (const _ of [1, 2]) {
      const member = await open(options);
      await member.propose(1);
      await member.close();
      await expect(other(options)).rejects.toMatchObject({ code: 'RAFT_WRONG_IDENTITY' });
    }
  }
});

it('an async execute is refused with the remedy', async () => {
  const member = await openRaftMember({
    ...alone(),
    initial: {},
    execute: async () => 1,
  });
  onTestFinished(() => member.close());
  await expect(member.propose(1)).rejects.toThrow('remove async and await');
});

it('rejects the proposals of a sole member whose disk has failed', async () => {
  await using world = new World({ seed: 1 });
  const options = { members: ['a'], onProblem() {} };
  const node = world.addNode('a', (ports) => openCounter({ ...portsOf(ports), ...options }));
  await world.runFor(3_000);
  node.disk.failAt(node.disk.calls, 'fail');
  const calls = [node.handle.propose(1).catch((error) => error.code)];
  await world.runFor(3_000);
  calls.push(node.handle.propose(1).catch((error) => error.code));
  await world.runFor(100);
  expect(await Promise.all(calls)).toEqual(['RAFT_FAILED', 'RAFT_FAILED']);
});

it.each([{}, { electionTimeoutMs: 4_000, heartbeatIntervalMs: 500 }])(
  'completes proposals when every sync outlasts the default timeout, with %o',
  async (timing) => {
    const { world, on } = await simulate((ports) =>
      openCounter({ ...ports, ...timing, onProblem() {} }),
    );
    await world.runFor(10_000);
    world.configureDisks({ sync: { minMs: 2_500, meanMs: 2_500, maxMs: 2_500 } });
    const counts: number[] = [];
    for (const id of members)
      void on(id)
        .propose(1)
        .then((count) => counts.push(count));
    await world.runUntil(() => counts.length === 3, { withinMs: 60_000 });
    expect(counts.sort()).toEqual([1, 2, 3]);
  },
);

it('alerts once about a wiped member with another clusterId, then about its disk', async () => {
  const alerts: string[] = [];
  let clusterId = 'raft';
  const { world, on } = await simulate((ports) =>
    openCounter({ ...ports, clusterId, onProblem: (problem) => alerts.push(problem) }),
  );
  const wiped = members.find((id) => on(id).status().role !== 'leader')!;
  const leader = members.find((id) => on(id).status().role === 'leader')!;
  const wipe = async (name: string): Promise<void> => {
    clusterId = name;
    world.crash(wiped, { disk: 'lost' });
    world.restart(wiped);
    await world.runFor(3_000);
  };
  await wipe('other');
  alerts.length = 0;
  await world.runFor(5_000);
  expect(alerts).toEqual([]);
  expect(on(leader).status().problem).toContain("belongs to cluster 'other'");
  await wipe('raft');
  expect(on(leader).status().problem).toContain('has another disk');
});
