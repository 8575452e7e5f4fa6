import { readFileSync } from 'node:fs';
import { type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openLsmStore } from '@ds/storage-lsm';
import { MemoryNetwork } from '@ds/transport/memory';
import { describe, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';
import {
  CommandRefusal,
  connectRaftGroup,
  openRaftMember,
  RaftError,
  type RaftMember,
  type TypedTransaction,
} from '../../src/index.ts';
import { openMemoryGroup } from '../../src/member/api/memory-group.ts';
import { refusalFrom, refusalText } from '../../src/refusal.ts';
import { decodeEffect, encodeEffect } from '../../src/state-machine/effect.ts';
import { openApplyingMember } from '../applying-member.ts';

type Account = { balance: number };
type Member = RaftMember<unknown, unknown, string | void>;

const members = ['a', 'b', 'c'];

/** A simulated group, whose members can be restarted with other options. */
async function simulate(options: object) {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  const problems: string[] = [];
  const start =
    (state: object) =>
    ({ transport, fileSystem, clock, random }: NodeEnvironment) =>
      openApplyingMember({
        ...{ members, bootstrap: true, transport, fileSystem, clock, random, directory: 'data' },
        ...{ segmentBytes: 4_096, onProblem: (text: string) => problems.push(text), ...state },
      } as never).then((member) => ({ ...member, stop: member.close }));
  for (const id of members) world.addNode(id, start(options));
  await world.runFor(3_000);
  const settle = async <T>(call: Promise<T>): Promise<T> => {
    let isSettled = false;
    void Promise.allSettled([call]).then(() => (isSettled = true));
    await world.runUntil(() => isSettled, { withinMs: 30_000 });
    return call;
  };
  const on = (id: string) => world.node<Member>(id).handle;
  return {
    ...{ world, problems, settle, on, start },
    propose: (id: string, command: unknown) => settle(on(id).propose(command)),
    queryAll: () => settle(Promise.all(members.map((id) => on(id).query()))),
    /** Kills members, and starts them with `state`. */
    async redeploy(ids: string[], state: object) {
      for (const id of ids) world.crash(id, { disk: 'process' });
      for (const id of ids) world.restart(id, start(state));
      await world.runFor(3_000);
    },
    async stopAndDeploy(state: object) {
      for (const id of members) await world.stop(id);
      for (const id of members) world.restart(id, start(state));
      await world.runFor(3_000);
    },
  };
}

const thrice = (value: unknown) => [value, value, value];
const initial = { balance: 100 };

function strict(state: Account, change: number) {
  if (state.balance + change < 0) {
    throw new CommandRefusal('overdrawn', { data: { balance: state.balance } });
  }
  return (state.balance += change);
}

const lenient = (state: Account, change: number) => (state.balance += change);

describe('execute', () => {
  it('runs each command once, with inferred types', async () => {
    let runs = 0;
    await using group = await openMemoryGroup({
      initial: { draws: [] as number[] },
      execute(state, count: number) {
        runs += 1;
        return state.draws.push(count * Math.random());
      },
    });
    const results = await Promise.all(members.map((id) => group.member(id).propose(1)));
    expectTypeOf(results).toEqualTypeOf<number[]>();
    expect([results.sort(), runs]).toEqual([[1, 2, 3], 3]);
    const states = await Promise.all(members.map((id) => group.member(id).query()));
    expect(states).toEqual(thrice(states[0]));
  });

  it('keeps outcomes and the first initial, whatever code comes later', async () => {
    const { propose, queryAll, redeploy } = await simulate({ initial, execute: strict });
    await expect(propose('a', -500)).rejects.toMatchObject({ refusalCode: 'overdrawn' });
    await propose('b', -11);
    await redeploy(members, { initial: { balance: 0 }, execute: lenient });
    expect(await queryAll()).toEqual(thrice({ balance: 89 }));
    expect(await propose('c', -100)).toBe(-11);
  });

  it('pipelines a burst, in which each command sees those before it', async () => {
    const { world, settle, on } = await simulate({ initial, execute: strict });
    const startedAt = world.now;
    const burst = Array.from({ length: 150 }, () => on('a').propose(-1));
    const outcomes = await settle(Promise.allSettled(burst));
    expect(outcomes.filter(({ status }) => status === 'fulfilled')).toHaveLength(100);
    expect(world.now - startedAt).toBeLessThan(150);
  });

  it('warns once about an effect that is far larger than its command', async () => {
    const { propose, problems } = await simulate({
      initial: { text: '' },
      execute: (state: { text: string }, letter: string) =>
        void (state.text = letter.repeat(100_000)),
    });
    for (const letter of 'xy') await propose('a', letter);
    expect(problems).toEqual([expect.stringContaining('change a large array or object in place')]);
  });

  it('refuses a command whose effect does not fit an entry, and goes on', async () => {
    const { propose } = await simulate({
      initial: { text: '' },
      execute: (state: { text: string }, length: number) =>
        (state.text = 'x'.repeat(length)).length,
    });
    await expect(propose('a', 2 ** 25)).rejects.toThrow(/change less in one command/);
    expect(await propose('a', 1)).toBe(1);
  });

  it('logs no command beside apply, even while a member is down', async () => {
    const { world, propose, queryAll, redeploy, on } = await simulate({ initial, apply: strict });
    await propose('a', -11);
    world.crash('c');
    const random = seededRandom(1, 'draws');
    const draw = (state: Account) => (state.balance = random());
    await redeploy(['a', 'b'], { initial, apply: strict, execute: draw });
    expect(await propose('a', 1)).not.toBe(90);

    // The member that returns still has only apply, and takes the effects all the same.
    const balance = await propose('b', 1);
    await redeploy(['c'], { initial, apply: strict });
    expect(await queryAll()).toEqual(thrice({ balance }));
    expect(members.map((id) => on(id).status().problem)).toEqual(thrice(undefined));
  });

  it('keeps the results of an old log when a helper changes after the move and a kill', async () => {
    const release = (price: number) => {
      const order = (store: TypedTransaction<number>, item: string) => store.put(item, price);
      return { openStore: openLsmStore, apply: order, execute: order };
    };
    const { on, settle, propose, redeploy } = await simulate({
      ...release(10),
      execute: undefined,
    });
    await propose('a', 'tea');
    await redeploy(members, release(10));
    await propose('a', 'milk');
    await redeploy(members, release(12));
    const prices = members.flatMap((id) => ['tea', 'milk'].map((item) => on(id).query(item)));
    expect(new Set(await settle(Promise.all(prices)))).toEqual(new Set([10]));
  });

  it('gives a former apply the same objects as before', async () => {
    function run(state: { patches: object[] }, patch: object) {
      state.patches.push(patch);
      // As in many helpers that merge or compare objects.
      return patch.constructor === Object;
    }
    const before = { initial: { patches: [] }, apply: run };
    const { propose, redeploy } = await simulate(before);
    expect(await propose('a', {})).toBe(true);
    await redeploy(members, { ...before, execute: run });
    expect(await propose('a', {})).toBe(true);
  });

  it('takes over from apply in a rolling deploy', async () => {
    const { propose, queryAll, redeploy, stopAndDeploy } = await simulate({
      initial,
      apply: strict,
    });
    await propose('a', -11);
    for (const id of members) {
      await redeploy([id], { initial, apply: strict, execute: lenient });
      await propose(id, 1);
    }
    await stopAndDeploy({ initial, execute: lenient });
    expect(await propose('a', -100)).toBe(-8);
    expect(await queryAll()).toEqual(thrice({ balance: -8 }));
  });
});

describe.each(['execute', 'apply'])('with %s', (form) => {
  it('a refusal brings its code and data to any caller, and a bug brings none', async () => {
    const rule = (state: Account, change: number | 'bug') =>
      change === 'bug' ? Object(state).no.such : strict(state, change);
    const { world, settle, on } = await simulate({ initial, [form]: rule });
    const client = world.addNode('client', ({ transport, clock, random }) =>
      connectRaftGroup<Member>({ members, transport, clock, random }),
    );
    await world.runFor(100);
    for (const caller of [...members.map(on), client.handle]) {
      const refused = { code: 'RAFT_REFUSED', refusalCode: 'overdrawn', refusalData: initial };
      await expect(settle(caller.propose(-500))).rejects.toMatchObject(refused);
      const bug = await settle(caller.propose('bug')).then(undefined, (error) => error);
      expect(bug).toBeInstanceOf(RaftError);
      expect([bug.code, bug.refusalCode]).toEqual(['RAFT_REFUSED', undefined]);
    }
  });

  it('every member announces the changes of an object', async () => {
    const { on, propose, queryAll } = await simulate({ initial, [form]: strict });
    const seen = members.map((): unknown[] => []);
    for (const [i, id] of members.entries()) on(id).subscribe((event) => seen[i]!.push(event));
    await expect(propose('a', -500)).rejects.toThrow('overdrawn');
    await propose('a', 5);
    await queryAll();
    const changes = [{ type: 'set', path: ['balance'], value: 105 }];
    expect(seen).toEqual(thrice([{ type: 'changes', index: expect.any(Number), changes }]));
  });

  it('every member announces the changes of a store', async () => {
    const { on, settle, propose } = await simulate({
      openStore: async () => new MemoryStore(),
      [form](tx: TypedTransaction<string>, [from, to]: [string, string]) {
        tx.put(to, tx.get(from) ?? 'new');
        tx.delete(from);
      },
    });
    const seen: unknown[] = [];
    on('c').subscribe((event) => seen.push(...Object(event).changes));
    await propose('a', ['x', 'y']);
    expect(await settle(on('c').query('y'))).toBe('new');
    expect(seen).toEqual([
      { type: 'put', key: 'y', value: 'new' },
      { type: 'delete', key: 'x' },
    ]);
  });
});

describe('when every member replays under a changed apply', () => {
  async function diverged() {
    const group = await simulate({ initial, apply: strict });
    await expect(group.propose('a', -500)).rejects.toThrow('overdrawn');
    await group.propose('a', -11);
    await group.queryAll();
    await group.redeploy(members, { initial, apply: lenient });
    await group.world.runFor(3_000);
    for (const call of [group.queryAll, () => group.propose('a', 1)]) {
      await expect(call()).rejects.toThrow(/code that they ran before.*acceptNewOutcomes/);
    }
    return group;
  }

  it('the old code recovers the acknowledged state', async () => {
    const { redeploy, stopAndDeploy, queryAll } = await diverged();
    await redeploy(members, { initial, apply: strict });
    await stopAndDeploy({ initial, apply: lenient });
    expect(await queryAll()).toEqual(thrice({ balance: 89 }));
  });

  it('the new outcomes can be accepted', async () => {
    const { redeploy, queryAll } = await diverged();
    await redeploy(members, { initial, apply: lenient, acceptNewOutcomes: true });
    expect(await queryAll()).toEqual(thrice({ balance: -411 }));
  });
});

describe.each(members)('when %s has no first run of an acknowledged command', (lagging) => {
  /** All members are killed while one lags, and those in `changed` come back with another rule. */
  async function killed(changed: string[]) {
    const group = await simulate({ initial, apply: strict });
    const { world, propose, queryAll } = group;
    await propose('a', -11);
    await queryAll();
    world.pause(lagging);
    const other = members.find((id) => id !== lagging)!;
    await expect(propose(other, -500)).rejects.toThrow('overdrawn');
    await world.runFor(1_000);
    for (const id of members) world.crash(id, { disk: 'process' });
    for (const id of members)
      world.restart(id, group.start({ initial, apply: changed.includes(id) ? lenient : strict }));
    await world.runFor(8_000);
    return group;
  }

  it.each(['killed', 'closed'])(
    'nobody answers with its new outcome, and the old code recovers once all are %s',
    async (how) => {
      const { on, settle, redeploy, stopAndDeploy, queryAll } = await killed(members);
      for (const id of members)
        await expect(settle(on(id).query())).rejects.toMatchObject({ code: 'RAFT_DIVERGED' });
      if (how === 'killed') await redeploy(members, { initial, apply: strict });
      else await stopAndDeploy({ initial, apply: strict });
      expect(await queryAll()).toEqual(thrice({ balance: 89 }));
    },
  );

  it('it repairs the others if it still has the old code', async () => {
    const { queryAll } = await killed(members.filter((id) => id !== lagging));
    expect(await queryAll()).toEqual(thrice({ balance: 89 }));
  });

  it('it can accept the new outcomes for all', async () => {
    const { redeploy, queryAll } = await killed(members);
    await redeploy([lagging], { initial, apply: lenient, acceptNewOutcomes: true });
    expect(await queryAll()).toEqual(thrice({ balance: -411 }));
  });
});

it('first runs that full disks have refused are recorded once there is space', async () => {
  const { world, propose, queryAll, redeploy } = await simulate({ initial, apply: strict });
  await propose('a', -11);
  await queryAll();
  const disks = members.map((id) => world.node(id).disk);
  const { capacityBytes } = disks[0]!.status();
  // The log's segment is preallocated.
  for (const disk of disks) disk.configure({ capacityBytes: disk.status().bytes });
  await expect(propose('a', -500)).rejects.toThrow('overdrawn');
  await queryAll();
  for (const disk of disks) disk.configure({ capacityBytes });
  await world.runFor(1_000);
  await redeploy(members, { initial, apply: lenient });
  await expect(queryAll()).rejects.toMatchObject({ code: 'RAFT_DIVERGED' });
});

it('an apply that draws random numbers gets an alert, and keeps running after a crash', async () => {
  const draw = seededRandom(1);
  const state = {
    initial: { count: 0, drawn: 0 },
    apply(state: { count: number; drawn: number }) {
      state.drawn = draw();
      return ++state.count;
    },
  };
  const { propose, queryAll, redeploy, problems } = await simulate(state);
  await propose('a', null);
  await queryAll();
  await redeploy(members, state);
  expect(await propose('b', null)).toBe(2);
  expect(await queryAll()).toMatchObject(thrice({ count: 2 }));
  expect(problems.at(-1)).toContain('apply is not deterministic');
});

describe('a large object', () => {
  type Shop = { today: object[]; archive?: object[] };
  const execute = (state: Shop, length: number) => {
    if (length > 0) state.today.push({ text: 'x'.repeat(length) });
    else [state.archive, state.today] = [state.today, []];
  };
  const query = ({ archive }: Shop) => archive?.length;
  const options = { initial: { today: [] }, execute, query, segmentBytes: 2 ** 20 };

  it('moves more than an entry holds, also after a failover, and subscribers get the values', async () => {
    const { world, on, start, propose, queryAll } = await simulate(options);
    for (let i = 0; i < 3; i += 1) await propose('a', 400_000);
    const leader = on('a').status().leader!;
    const other = members.find((id) => id !== leader)!;
    const seen: unknown[] = [];
    on(other).subscribe((event) => seen.push(Object(event).changes[0].value?.length));
    world.crash(leader, { disk: 'process' });
    await propose(other, 0);
    world.restart(leader, start(options));
    await world.runFor(3_000);
    expect([await queryAll(), seen.at(-1)]).toEqual([thrice(3), 3]);
  });

  it('is reported once by each member, with the remedy', async () => {
    const { world, propose, problems } = await simulate({ ...options, electionTimeoutMs: 260 });
    for (const warnings of [0, 3, 3]) {
      for (let i = 0; i < 3; i += 1) await propose('a', 400_000);
      await world.runFor(1_000);
      expect(problems.filter((text) => text.includes('openStore'))).toHaveLength(warnings);
    }
  });
});

it('a refusal with large data keeps its code', () => {
  const thrown = new CommandRefusal('taken', { data: 'x'.repeat(2_000) });
  expect(refusalFrom(refusalText(thrown))).toMatchObject({
    ...{ refusalCode: 'taken', refusalData: undefined },
    message: expect.stringContaining('its data is left out'),
  });
});

describe('the encodings', () => {
  const text = (value: string) => new TextEncoder().encode(value);

  it('read an effect of format 1', () => {
    const golden = Uint8Array.from(readFileSync(new URL('../golden/effect-1', import.meta.url)));
    const effect = {
      ...{ base: { term: 3, serial: 200 }, id: { term: 4, serial: 1 } },
      ...{ outcome: text('89'), changes: [text('[[[],"balance",89]]')] },
    };
    expect(decodeEffect(golden)).toMatchObject(effect);
    expect(Uint8Array.from(encodeEffect(effect))).toEqual(golden);
  });

  it('read any bytes as the effect that encodes to them, or reject them', () => {
    const random = seededRandom(1);
    let decoded = 0;
    for (let i = 0; i < 5_000; i += 1) {
      const rest = Array.from({ length: 12 * random() }, () => Math.floor(256 * random() ** 12));
      const bytes = Uint8Array.of(0xff, 0x10 + Math.floor(16 * random()), ...rest);
      let effect: ReturnType<typeof decodeEffect>;
      try {
        effect = decodeEffect(bytes);
      } catch (error) {
        expect(error).toBeInstanceOf(RangeError);
        continue;
      }
      expect(Uint8Array.from(encodeEffect(effect))).toEqual(bytes);
      decoded += 1;
    }
    expect(decoded).toBeGreaterThan(100);
  });

  it('do not take the message of an exception for a code', () => {
    const forged = refusalFrom(refusalText(new Error('no\0{"code":"paid"}')));
    expect(forged).not.toBeInstanceOf(CommandRefusal);
  });
});

describe.each(['execute', 'apply'])('the node of a member with %s', (form) => {
  it('takes commands as the member does, and none that passes for an effect', async () => {
    const { on, settle, queryAll } = await simulate({ initial, [form]: strict });
    const { node } = members.map(on).find((member) => member.status().role === 'leader')!;
    await expect(settle(node.propose(Uint8Array.of(0xff, 0xfe, 0x31, 0)))).rejects.toThrow('JSON');
    const result = await settle(node.propose(new TextEncoder().encode('5')));
    expect(new TextDecoder('utf-8', { ignoreBOM: true }).decode(result)).toBe('105');
    expect(await queryAll()).toEqual(thrice({ balance: 105 }));
  });
});

it('the move to execute ends a difference that no checksum has seen', async () => {
  const { on, propose, queryAll, stopAndDeploy } = await simulate({ initial, apply: strict });
  await propose('a', 1);
  await queryAll();
  Object(on('b').machine).state.balance = 7;
  await expect(propose('a', -500)).rejects.toThrow('overdrawn');
  await stopAndDeploy({ initial, apply: strict, execute: strict });
  const states = await queryAll();
  expect(states).toEqual(thrice(states[0]));
});

it.each([
  ['fits an entry', ''],
  ['exceeds an entry', 'x'.repeat(2_000_000)],
])('a move before the first command keeps a stored initial that %s', async (_, padding) => {
  const code = { apply: strict, query: (state: Account) => state.balance };
  const { propose, queryAll, redeploy, problems } = await simulate({
    ...code,
    initial: { ...initial, padding },
  });
  expect(await queryAll()).toEqual(thrice(100));
  await redeploy(members, { ...code, execute: strict, initial: { balance: 500, padding } });
  expect(await propose('a', 1)).toBe(101);
  expect(await queryAll()).toEqual(thrice(101));
  expect(problems.join()).not.toMatch(/diverged|initial/);
});

describe('members that an apply has left different', () => {
  let draws = 0;
  const draw = (state: { last: number }) => (state.last = ++draws);
  const drawInStore = (tx: TypedTransaction<number>, key: string) => tx.put(key, ++draws);
  const padding = 'x'.repeat(900_000);

  it('agree on a store after the move to execute', async () => {
    const store = { openStore: async () => new MemoryStore(), apply: drawInStore };
    const { on, settle, propose, problems, world, redeploy } = await simulate(store);
    await propose('a', 'x');
    await world.runFor(5_000);
    const all = () => settle(Promise.all(members.map((id) => on(id).query('x'))));
    for (const id of members) await redeploy([id], { ...store, execute: drawInStore });
    await world.runFor(5_000);
    expect(new Set(await all()).size).toBe(1);
    expect(problems.join()).toContain('is not deterministic');
    for (const id of members) expect(on(id).status().problem).toBeUndefined();
  });

  it('agree on an object that exceeds an entry after the move', async () => {
    const object = { initial: { last: 0, padding: [padding, padding] }, apply: draw };
    const options = { ...object, query: (state: { last: number }) => state.last };
    const { propose, queryAll, world, stopAndDeploy } = await simulate(options);
    await propose('a', null);
    await world.runFor(5_000);
    await stopAndDeploy({ ...options, execute: draw });
    const states = await queryAll();
    expect(states).toEqual(thrice(states[0]));
  });

  it('agree on an object once none of them runs a release without checksums', async () => {
    const { on, propose, queryAll, stopAndDeploy } = await simulate({ initial, apply: strict });
    await propose('a', 1);
    await queryAll();
    Object(on('b').machine).state.balance = 7;
    // That is how a state of such a release is read.
    for (const id of members) Object(on(id).machine).lineage.origin = 1;
    await expect(propose('a', -500)).rejects.toThrow('overdrawn');
    await stopAndDeploy({ initial, apply: strict });
    const states = await queryAll();
    expect(states).toEqual(thrice(states[0]));
    expect(await propose('b', 1)).toBe(Object(states[0]).balance + 1);
  });
});

describe.each(['apply', 'execute'])('a leader that differs from the majority, with %s', (form) => {
  it('does not replace an object that was taken on trust', async () => {
    const { on, propose, queryAll, world, start } = await simulate({ initial, apply: strict });
    await propose('a', 1);
    await queryAll();
    const leader = members.find((id) => on(id).status().role === 'leader')!;
    Object(on(leader).machine).state.balance = 7;
    // That is how a state of a release without checksums is read.
    for (const id of members) Object(on(id).machine).lineage.origin = 1;
    if (form === 'execute') {
      await expect(propose('a', -500)).rejects.toThrow('overdrawn');
      for (const id of members) await world.stop(id);
      for (const id of members) {
        const electionTimeoutMs = id === leader ? 500 : 2_000;
        world.restart(id, start({ initial, apply: strict, execute: strict, electionTimeoutMs }));
      }
    }
    await world.runFor(5_000);
    expect(await queryAll()).toEqual(thrice({ balance: 101 }));
  });
});

it('a refusal does not make the leader copy its state again', async () => {
  const { on, propose } = await simulate({ initial, execute: strict });
  await propose('a', 1);
  let copies = 0;
  for (const id of members) {
    const get = () => (copies += 1);
    Object.defineProperty(Object(on(id).machine).state, 'probe', { get, enumerable: true });
  }
  await expect(propose('a', -500)).rejects.toThrow('overdrawn');
  expect([await propose('a', 1), copies]).toEqual([102, 0]);
});

it('the node of a member that has diverged allows no read of its state', async () => {
  const { on, propose, redeploy, settle } = await simulate({ initial, apply: strict });
  await expect(propose('a', -500)).rejects.toThrow('overdrawn');
  await propose('a', 1);
  await redeploy(members, { initial, apply: lenient });
  await expect(settle(on('a').node.readIndex())).rejects.toMatchObject({ code: 'RAFT_DIVERGED' });
});

it('a killed member ignores an initial that has outgrown an entry', async () => {
  const { propose, queryAll, redeploy } = await simulate({ initial, execute: strict });
  await propose('a', 1);
  await redeploy(members, { initial: { padding: 'x'.repeat(2_000_000) }, execute: strict });
  expect(await queryAll()).toEqual(thrice({ balance: 101 }));
});

it('a state on trust is compared even if the leader has none', async () => {
  const { on, propose, queryAll, world } = await simulate({ initial, apply: strict });
  await propose('a', 1);
  await queryAll();
  const late = members.find((id) => on(id).status().role !== 'leader')!;
  Object(on(late).machine).state.balance = 7;
  Object(on(late).machine).lineage.origin = 1;
  await expect(propose('a', -500)).rejects.toThrow('overdrawn');
  await world.runFor(3_000);
  expect(await queryAll()).toEqual(thrice({ balance: 101 }));
});

it('equal stores raise no alert at the move, however their entries are batched', async () => {
  const count = (tx: TypedTransaction<string>, key: number) => {
    tx.put(`k${key}`, 'x'.repeat(50_000));
    tx.delete(`k${key - 4}`);
  };
  const store = { openStore: async () => new MemoryStore(), apply: count };
  const { on, settle, propose, problems, redeploy, world } = await simulate(store);
  for (let key = 0; key < 6; key += 1) await propose('a', key);
  for (const id of members) await redeploy([id], { ...store, execute: count });
  // Its store is empty again, so it replays commands and the first effect together.
  await redeploy(['b'], { ...store, execute: count });
  await world.runFor(2_000);
  expect(await settle(on('b').query('k5'))).toHaveLength(50_000);
  expect(problems.filter((text) => text.includes('diverged'))).toEqual([]);
});

it('refuses a command that is so slow that each leader is deposed', async () => {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  let runs = 0;
  for (const id of members) {
    world.addNode(id, ({ transport, fileSystem, clock, random }) => {
      let blockedMs = 0;
      const monotonic = () => clock.monotonic() + blockedMs;
      return openRaftMember({
        ...{
          members,
          bootstrap: true,
          transport,
          fileSystem,
          random,
          directory: 'data',
          segmentBytes: 4_096,
        },
        clock: { now: () => clock.now(), setTimer: clock.setTimer.bind(clock), monotonic },
        onProblem() {},
        initial,
        execute() {
          [runs, blockedMs] = [runs + 1, blockedMs + 1_500];
          world.partition([[id], members.filter((other) => other !== id)]);
          world.after(4_000, () => world.heal());
        },
      });
    });
  }
  await world.runFor(3_000);
  const outcome = Promise.allSettled([world.node<Member>('a').handle.propose(1)]);
  await world.runFor(60_000);
  expect(await outcome).toMatchObject([
    { reason: { message: expect.stringContaining('do less') } },
  ]);
  expect(runs).toBeLessThanOrEqual(members.length);
});

describe('a rolling deploy of a changed apply', () => {
  const withFee = (state: Account, change: number) => (state.balance += change - 1);

  async function followersChanged() {
    const group = await simulate({ initial, apply: lenient });
    const leader = members.find((id) => group.on(id).status().role === 'leader')!;
    const followers = members.filter((id) => id !== leader);
    for (const id of followers) await group.redeploy([id], { initial, apply: withFee });
    return { ...group, leader, followers };
  }

  it('keeps what the leader acknowledged just before it closed', async () => {
    const { world, leader, propose, redeploy, queryAll } = await followersChanged();
    expect(await propose(leader, 10)).toBe(110);
    await world.stop(leader);
    await world.runFor(3_000);
    await redeploy([leader], { initial, apply: withFee });
    expect(await queryAll()).toEqual(thrice({ balance: 110 }));
  });

  it('keeps what the leader acknowledged just before it was killed', async () => {
    const { world, leader, propose, redeploy, queryAll } = await followersChanged();
    expect(await propose(leader, 10)).toBe(110);
    world.crash(leader, { disk: 'process' });
    await world.runFor(3_000);
    await redeploy([leader], { initial, apply: lenient });
    expect(await queryAll()).toEqual(thrice({ balance: 110 }));
  });

  it('does not let members that had diverged confirm each other after a restart', async () => {
    const { world, leader, followers, propose, redeploy, queryAll } = await followersChanged();
    await propose(leader, 10);
    for (const id of [leader, ...followers]) await world.stop(id);
    await redeploy(followers, { initial, apply: lenient });
    await redeploy([leader], { initial, apply: lenient });
    expect(await queryAll()).toEqual(thrice({ balance: 110 }));
  });
});

it('a subscriber rebuilds its view from a reset', async () => {
  const compact = { snapshotEveryEntries: 4, compactionTailEntries: 1 };
  const { world, on, propose, queryAll } = await simulate({ initial, execute: strict, ...compact });
  const events: unknown[] = [];
  on('c').subscribe((event) => events.push(event.type === 'reset' && event.query()));
  world.partition([['a', 'b'], ['c']]);
  for (let i = 0; i < 200; i += 1) await propose('a', 1);
  world.heal();
  await queryAll();
  const [state, ...later] = events.slice(events.findLastIndex(Boolean));
  expect((state as Account).balance + later.length).toBe(300);
});

it.each(['execute', 'apply'])('a subscriber starts its view under traffic of %s', async (form) => {
  const { world, on, settle } = await simulate({ initial, [form]: strict });
  const traffic = async () => {
    for (let i = 0; i < 20; i += 1) await on('a').propose(1);
  };
  const done = Promise.all([traffic(), traffic(), traffic()]);
  const views: number[] = [];
  for (let view = 0; view < 30; view += 1) {
    await world.runFor(1);
    on(members[view % 3]!).subscribe(
      (event) => {
        views[view] =
          event.type === 'reset' ? (event.query() as Account).balance : views[view]! + 1;
      },
      { reset: true },
    );
  }
  await settle(done);
  await world.runFor(1_000);
  expect(views).toEqual(Array(30).fill(160));
});

it('an apply that is passed as execute never gets an index twice', async () => {
  // The name in the command makes it run twice.
  const apply = (state: Record<number, object>, order: object, { index }: { index: number }) =>
    (state[index] = order).toString() && index;
  const { propose, stopAndDeploy } = await simulate({ initial: {}, apply, execute: apply });
  let last: unknown;
  for (let i = 0; i < 10; i += 1) last = await propose('a', { note: 'valueOf' });
  await stopAndDeploy({ initial: {}, apply, execute: apply });
  expect(await propose('a', {})).toBeGreaterThan(last as number);
});

it('an apply that only logs the date and a random number stays guarded', async () => {
  const logged = (handle: typeof strict) => (state: Account, change: number) => {
    if (change === 0) console.log(Date.now(), Math.random());
    return handle(state, change);
  };
  const { propose, queryAll, redeploy } = await simulate({ initial, apply: logged(strict) });
  await expect(propose('a', -500)).rejects.toThrow('overdrawn');
  await queryAll();
  await redeploy(['b'], { initial, apply: logged(lenient) });
  expect(await queryAll()).toEqual(thrice(initial));
});

it('a member that differs is repaired again after a snapshot', async () => {
  const compact = { snapshotEveryEntries: 4, compactionTailEntries: 1 };
  const { world, on, propose, queryAll, problems } = await simulate({
    initial,
    apply: strict,
    ...compact,
  });
  const leader = on('a').status().leader!;
  const follower = members.find((id) => id !== leader)!;
  const differ = async () => {
    Object(on(follower).machine).state.balance = 7;
    await propose(leader, 1);
    await world.runFor(4_000);
  };
  await differ();
  world.partition([[follower], members.filter((id) => id !== follower)]);
  for (let i = 0; i < 200; i += 1) await propose(leader, 1);
  world.heal();
  await queryAll();
  await differ();
  expect(problems.join()).toContain('has diverged');
  expect(await queryAll()).toEqual(thrice({ balance: 302 }));
});

it('a client learns that all members have diverged', async () => {
  const { world, propose, queryAll, redeploy, settle } = await simulate({ initial, apply: strict });
  await expect(propose('a', -500)).rejects.toThrow('overdrawn');
  await queryAll();
  await redeploy(members, { initial, apply: lenient });
  const client = world.addNode('client', ({ transport, clock, random }) =>
    connectRaftGroup({ members, transport, clock, random }),
  );
  await world.runFor(2_000);
  for (const call of [() => client.handle.query('a'), () => client.handle.propose(1)])
    await expect(settle(call())).rejects.toMatchObject({ code: 'RAFT_DIVERGED' });
});

it('a former apply keeps its entry as execute alone, and a default parameter gets none', async () => {
  const byIndex = (ids: number[], _: unknown, entry: { index: number }) => ids.push(entry.index);
  const group = await simulate({ initial: [], apply: byIndex, execute: byIndex });
  await group.propose('a', 0);
  await group.stopAndDeploy({ initial: [], execute: byIndex });
  expect(await group.propose('a', 0)).toBe(2);
  const [[first, second]] = (await group.queryAll()) as [[number, number]];
  expect(second).toBeGreaterThan(first);
  await group.stopAndDeploy({ initial: [], execute: (_: unknown, __: unknown, now = 7) => now });
  expect(await group.propose('a', 0)).toBe(7);
});

describe('full disks', () => {
  it('a follower passes on queries whose answers exceed a message', async () => {
    const query = (_: unknown, text: string) => text.repeat(400_000);
    const execute = (list: string[], text: string) => list.push(text);
    const { world, on, propose, settle } = await simulate({ initial: [], execute, query });
    const { leader } = on('a').status();
    const follower = members.find((id) => id !== leader)!;
    const { disk } = world.node(follower);
    disk.configure({ capacityBytes: disk.status().bytes });
    await propose(leader!, 'x'.repeat(40_000));
    const texts = ['abc', 'def', 'g'];
    const answers = await settle(Promise.all(texts.map((text) => on(follower).query(text))));
    expect(answers.map((answer, at) => answer === query([], texts[at]!))).toEqual(thrice(true));
    expect(on(follower).status().appliedIndex).toBeLessThan(on(leader!).status().appliedIndex);
  });

  const execute = (state: { count: number; texts: Record<number, string> }, key: number) => {
    if (key < 0) delete state.texts[-key];
    else state.texts[key] = 'x'.repeat(500);
    return (state.count += Math.sign(key));
  };
  const options = { initial: { count: 0, texts: {} }, execute };

  it('do not stop the queries of a follower', async () => {
    const { world, on, propose, queryAll } = await simulate(options);
    const { disk } = world.node(members.find((id) => on(id).status().role !== 'leader')!);
    disk.configure({ capacityBytes: disk.status().bytes });
    for (let key = 1; key <= 30; key += 1) await propose('a', key);
    expect(await queryAll()).toMatchObject(thrice({ count: 30 }));
  });

  it('admit a deletion that also updates a counter', async () => {
    const { world, on, propose } = await simulate({ ...options, segmentBytes: 65_536 });
    await propose('a', 1);
    for (const { disk } of world.nodes) disk.configure({ capacityBytes: disk.status().bytes });
    const { node } = members.map(on).find((member) => member.status().role === 'leader')!;
    let count = 1;
    while (!node.isOutOfSpace) {
      node.propose(new TextEncoder().encode(String(count + 1))).then(
        () => (count += 1),
        () => {},
      );
      await world.runFor(100);
    }
    expect(await propose('a', -1)).toBe(count - 1);
  });
});

it('an apply that is passed as execute still gets its entry', async () => {
  const apply = (_: Account, __: null, { index }: { index: number }) => index;
  const { propose } = await simulate({ initial, apply, execute: apply });
  expect(await propose('a', null)).toBeLessThan((await propose('a', null)) as number);
});

it('an apply that reads the date through a helper keeps running after a crash', async () => {
  const today = () => new Date().toDateString();
  const disk = new MemoryFileSystem();
  const open = (fileSystem: MemoryFileSystem) =>
    openApplyingMember({
      bootstrap: true,
      ...{
        members: ['a'],
        transport: new MemoryNetwork().join('a'),
        fileSystem,
        directory: 'data',
      },
      ...{ electionTimeoutMs: 20, heartbeatIntervalMs: 5, segmentBytes: 4_096, onProblem() {} },
      initial: { days: [] as string[] },
      apply: (state) => state.days.push(today()),
    });
  await using first = await open(disk);
  await first.propose(null);
  // The files as `kill -9` would leave them.
  const left = new MemoryFileSystem();
  for (const directory of ['data', 'data/log']) {
    left.mkdir(directory);
    for (const name of disk.list(directory).filter((each) => !/^log$|lock/i.test(each))) {
      const file = disk.open(`${directory}/${name}`, { mode: 'read' });
      const bytes = new Uint8Array(file.size());
      file.read(0, bytes);
      left.open(`${directory}/${name}`, { mode: 'create' }).write(0, bytes);
    }
  }
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 86_400_000 });
  onTestFinished(() => void vi.useRealTimers());
  await using second = await open(left);
  expect(await second.propose(null)).toBe(2);
});

function callInheritedMethod(state: { orders: object[] }, order: object): boolean {
  state.orders.push(order);
  // biome-ignore lint/suspicious/noPrototypeBuiltins: old logs hold such commands
  return order.hasOwnProperty('status');
}

it('apply may call a method of an object that it has assigned', async () => {
  const { propose, queryAll } = await simulate({
    initial: { orders: [] },
    apply: callInheritedMethod,
  });
  expect(await propose('a', { id: 1 })).toBe(false);
  expect(await queryAll()).toEqual(thrice({ orders: [{ id: 1 }] }));
});

it('execute gets no second run, in which a key could find an inherited method', async () => {
  const execute = vi.fn(callInheritedMethod);
  const { propose, queryAll } = await simulate({ initial: { orders: [] }, execute });
  await expect(propose('a', { id: 1 })).rejects.toThrow('hasOwnProperty is not a function');
  expect(execute).toHaveBeenCalledOnce();
  expect(await queryAll()).toEqual(thrice({ orders: [] }));
});
