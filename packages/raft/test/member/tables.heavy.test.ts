import type { World } from '@ds/sim';
import {
  type Table,
  type TableOptions,
  type TableReaders,
  type TableWriters,
  table,
  typedReader,
} from '@ds/storage';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openLsmStore } from '@ds/storage-lsm';
import { describe, expect, it } from 'vitest';
import {
  connectRaftGroup,
  type NamedMember,
  openRaftMember,
  type TablesContext,
  type TypedTransaction,
} from '../../src/index.ts';
import { openMemoryGroup } from '../../src/memory.ts';
import { collect, FOUNDERS, simulatedWorld } from '../clients/group-world.ts';
import { runOn } from '../simulation/backup-scenario.ts';

type User = { id: number; email?: string; city?: string; until?: number };
type Db = TableWriters<{ users: Table<User> }>;
type Reader = TableReaders<{ users: Table<User> }>;

const commands = {
  save(db: Db, users: User[]) {
    for (const user of users) db.users.put(user);
  },
  /** Careless code, which takes every error for a duplicate. */
  register(db: Db, user: User) {
    try {
      db.users.put(user);
      return 'registered';
    } catch {
      return 'taken';
    }
  },
  remove: (db: Db, id: number) => db.users.delete({ id }),
  now: (_db: Db, _: undefined, { now }: TablesContext) => now,
  move(db: Db, _: undefined, { store }: TablesContext) {
    for (const { key, value } of [...store.range({ prefix: ['user'], limit: 100 })]) {
      db.users.put(value as User);
      store.delete(key);
    }
  },
};
const queries = {
  byId: (db: Reader, id: number) => db.users.get({ id }),
  inCity: (db: Reader, city: string) => db.users.find({ city }).length,
};
type Member = NamedMember<typeof commands, typeof queries>;

function code(options: Partial<TableOptions<User>> = {}, more: object = {}) {
  const tables = { users: table<User>({ key: 'id', ...options }) };
  return { tables, commands, queries, ...more };
}

/** `a` is the first leader. */
async function group(first: object, ids = FOUNDERS) {
  const simulated = simulatedWorld();
  const { world, problems } = simulated;
  const members: Record<string, Member> = {};
  async function deploy(id: string, rules: object): Promise<void> {
    if (id in members) world.crash(id);
    members[id] = (await runOn(world, id, ({ transport, clock, random, fileSystem }) =>
      openRaftMember({
        ...{ members: ids, bootstrap: true, transport, clock, random, fileSystem },
        ...{ directory: 'data', segmentBytes: 2 ** 16, openStore: openLsmStore },
        electionPriority: id === 'a' ? 1 : 0,
        onProblem: (problem: string) => void problems.push(`${id}: ${problem}`),
        ...rules,
      } as never),
    )) as never;
  }
  for (const id of ids) await deploy(id, first);
  await simulated.until(() => members.a!.status().role === 'leader');
  const connect = () =>
    simulated.add('web', (ports) => connectRaftGroup<Member>({ ...ports, members: ids }));
  return { ...simulated, members, deploy, connect };
}

it('a command writes typed tables, and a duplicate refuses all of it', async () => {
  await using memory = await openMemoryGroup({
    members: ['a'],
    tables: { users: table<User>({ key: 'id', unique: ['email'] }) },
    commands: { add: (db, users: User[]) => users.map((user) => db.users.put(user)).length },
    queries: { byEmail: (db, email: string) => db.users.get({ email }) },
  });
  const { propose, query } = memory.member('a');
  expect((await propose(['add', [{ id: 1, email: 'x' }]])) satisfies number).toBe(1);
  const both = [
    { id: 2, email: 'y' },
    { id: 3, email: 'x' },
  ];
  await expect(propose(['add', both])).rejects.toMatchObject({ refusalCode: 'duplicate' });
  expect([(await query(['byEmail', 'x']))?.id, await query(['byEmail', 'y'])]).toEqual([
    1,
    undefined,
  ]);
});

it.each([
  { ...code(), initial: {} },
  { tables: code().tables, execute() {} },
  { commands, onExpire: {} },
])('tables need commands and a store: %#', async (rules) => {
  await expect(openMemoryGroup(rules as never)).rejects.toThrow('tables, commands and openStore');
});

describe.each(['member', 'client'])('a call on a %s that needs an unfinished index', (entrance) => {
  /** A record that cannot be indexed stops both builds, until `repair`. */
  async function stuck() {
    const running = await group(code(), ['a']);
    const { members, settle, deploy, connect } = running;
    await settle(members.a!.propose(['save', [{ id: 1, email: {}, city: {} } as never]]));
    await deploy('a', code({ unique: ['email'], indexes: ['city'] }));
    const caller = entrance === 'member' ? members.a! : await connect();
    const repair = () => settle(caller.propose(['save', [{ id: 1, city: 'Oslo' }]]));
    return { ...running, caller, repair };
  }

  it('waits, says so once, and then has its right outcome, although its code caught the error', async () => {
    const { world, caller, problems, repair, settle } = await stuck();
    const calls = Promise.all([
      caller.propose(['register', { id: 2, email: 'x' }]),
      caller.query(['inCity', 'Oslo']),
    ]);
    const { seen } = collect(caller.watch(['inCity', 'Oslo']));
    await world.runFor(13_000);
    const waits = problems.filter((problem) => problem.includes('waited'));
    expect(waits).toEqual([expect.stringMatching(/10 seconds: the .*index .* is being built/)]);

    await repair();
    expect(await settle(calls)).toEqual(['registered', 1]);
    await world.runFor(1_000);
    expect(seen).toEqual([1]);
  });

  it('names the index as the cause of its abort, and ends with a close', async () => {
    const { world, caller, settle } = await stuck();
    const stop = new AbortController();
    const aborted = caller
      .query(['inCity', 'Oslo'], { signal: stop.signal })
      .catch((error) => error);
    const closed = caller.propose(['register', { id: 2, email: 'x' }]).catch((error) => error);
    await world.runFor(2_000);

    stop.abort();
    expect((await settle(aborted, 1)).cause.message).toContain("[city] of the table 'users'");
    await settle(Promise.resolve(caller.close()));
    expect(await settle(closed, 1)).toMatchObject({ code: 'RAFT_CLOSED' });
  });

  it('holds up no other call, however many wait', async () => {
    const { world, caller, settle } = await stuck();
    for (let id = 2; id < 1_100; id += 1) {
      caller.propose(['register', { id, email: `${id}` }]).catch(() => {});
    }
    await world.runFor(10);
    await settle(caller.propose(['save', [{ id: 0 }]]), 200);
  });
});

it('an old leader builds the index of a new follower, and reports the duplicates', async () => {
  const { members, problems, settle, deploy, until } = await group(code());
  const users = [1, 2].map((id) => ({ id, email: 'x', city: 'Oslo' }));
  await settle(members.a!.propose(['save', users]));
  await deploy('b', code({ indexes: ['city'], unique: ['email'] }));

  expect(await settle(members.b!.query(['inCity', 'Oslo']))).toBe(2);
  await until(() => problems.length > 0);
  expect(problems).toEqual([expect.stringMatching(/^a: .*\[email\].*\[1\] and \[2\]/)]);
});

it('a changed key is refused at the start', async () => {
  const { members, settle, deploy } = await group(code(), ['a']);
  await settle(members.a!.propose(['save', [{ id: 1 }]]));
  await settle(members.a!.close());
  await expect(deploy('a', code({ key: 'email' }))).rejects.toMatchObject({
    code: 'STORAGE_FORMAT',
  });
  await deploy('a', code());
  expect(await settle(members.a!.query(['byId', 1]))).toEqual({ id: 1 });
});

it('an execute never gets a step of the tables, and a command can move its keys', async () => {
  const executed: unknown[] = [];
  const execute = (store: TypedTransaction, user: User) => {
    executed.push(user);
    store.put(['user', user.id], user);
  };
  const { world, members, problems, settle, deploy } = await group({ execute });
  await settle(members.a!.propose({ id: 1, city: 'Oslo' } as never));
  await deploy('b', code({ indexes: ['city'] }));
  await world.runFor(10_000);
  expect(executed).toHaveLength(1);
  expect(problems).toEqual([expect.stringMatching(/^b: .*one without tables/)]);

  for (const id of ['c', 'a']) await deploy(id, code({ indexes: ['city'] }));
  await settle(members.b!.propose(['move']));
  expect(await settle(members.c!.query(['inCity', 'Oslo']))).toBe(1);
});

it('a failing onExpire backs off, is reported once, and holds up no other record', async () => {
  const onExpire = {
    users(_db: Db, { id }: User) {
      if (id === 1) throw new Error('a bug');
    },
  };
  const { world, members, problems, settle } = await group(
    code({ expires: 'until' }, { onExpire }),
    ['a'],
  );
  const { propose, query, status } = members.a!;
  await settle(propose(['save', [1, 2].map((id) => ({ id, until: id }))]));
  await world.runFor(1_000);
  const { lastIndex } = status();
  await world.runFor(60_000);

  expect(status().lastIndex - lastIndex).toBeLessThanOrEqual(7);
  expect(problems).toEqual([expect.stringMatching(/\[1\].*: a bug/)]);
  const found = await settle(Promise.all([query(['byId', 1]), query(['byId', 2])]));
  expect(found).toEqual([{ id: 1, until: 1 }, undefined]);
});

describe('a leader without the onExpire of another member deletes nothing', () => {
  const without = code({ expires: 'until', unique: ['email'] });
  const withHandler = {
    ...without,
    onExpire: { users: (db: Db, { id }: User) => db.users.put({ id: -id, city: 'handled' }) },
  };

  async function halfDeployed() {
    const running = await group(without);
    const { world, members, problems, settle, deploy } = running;
    await deploy('b', withHandler);
    await world.runFor(1_000);
    const expired = { id: 1, email: 'x', until: 1 };
    await settle(members.a!.propose(['save', [expired]]));
    await world.runFor(2_000);
    expect(problems).toEqual([expect.stringMatching(/^a: .*'b' has an onExpire/)]);
    expect(await settle(members.b!.query(['byId', 1]))).toEqual(expired);
    expect(await settle(members.a!.query(['byId', 1]))).toBeUndefined();
    return running;
  }

  it('and the next leader runs the handler', async () => {
    const { world, members, settle } = await halfDeployed();
    await settle(members.a!.node.transferLeadership('b'));
    await world.runFor(1_000);
    expect(await settle(members.b!.query(['byId', -1]))).toEqual({ id: -1, city: 'handled' });
  });

  it.each([
    ['takes the unique value', ['register', { id: 2, email: 'x' }]],
    ['reuses the key', ['register', { id: 1 }]],
    ['deletes the record', ['remove', 1]],
  ])('and a command that %s waits for that leader', async (_, command) => {
    const { world, members, settle, deploy } = await halfDeployed();
    let isDone = false;
    const outcome = members.c!.propose(command as never).finally(() => (isDone = true));
    await world.runFor(2_000);
    await settle(members.c!.propose(['save', [{ id: 3, email: 'y' }]]));
    expect(isDone).toBe(false);
    expect(await settle(members.b!.query(['byId', 1]))).toMatchObject({ until: 1 });
    await deploy('a', withHandler);
    await settle(outcome);
  });

  it.each(['rolled back', 'removed'])('until that member is %s', async (remedy) => {
    const { world, members, settle, deploy } = await halfDeployed();
    if (remedy === 'rolled back') await deploy('b', without);
    else await settle(members.a!.node.changeMembers([{ type: 'remove', id: 'b' }]));
    await world.runFor(5_000);
    const records = typedReader(members.a!.machine).keys({ prefix: [null, 'users', 0] });
    expect([...records]).toEqual([]);
  });
});

describe('with clocks that differ', () => {
  const DAY_MS = 86_400_000;

  /** User 1 expires in five seconds, and user 2 in a day. `stored` lists those that are not deleted. */
  async function expiring() {
    const running = await group(code({ expires: 'until' }, { onExpire: { users() {} } }));
    const { world, members, settle } = running;
    const { propose } = members.a!;
    const now = await settle(propose(['now']));
    const users = [5_000, DAY_MS].map((ms, at) => ({ id: at + 1, until: now + ms }));
    await settle(propose(['save', users]));
    const stored = async () => {
      const found = await settle(Promise.all([1, 2].map((id) => members.a!.query(['byId', id]))));
      return found.flatMap((user) => user?.id ?? []);
    };
    const setAhead = (id: string, ms: number) => world.node(id).clock.step(ms);
    return { ...running, stored, setAhead };
  }

  it.each([
    ['before its clock was confirmed', 0],
    ['after that', 1_000],
  ])('a leader that is ahead %s deletes nothing early, and says so', async (_, waitMs) => {
    const { world, problems, stored, setAhead } = await expiring();
    await world.runFor(waitMs);
    setAhead('a', 2 * DAY_MS);
    await world.runFor(1_000);
    expect(await stored()).toEqual([1, 2]);
    await world.runFor(5_000);
    expect(await stored()).toEqual([2]);
    expect(problems).toEqual(Array(2).fill(expect.stringMatching(/^a: .* 172800 seconds ahead/)));
  });

  it('a voter that was ahead confirms nothing for a leader that is ahead later', async () => {
    const { world, stored, setAhead } = await expiring();
    setAhead('b', 2 * DAY_MS);
    setAhead('a', 2_000);
    await world.runFor(1_000);
    setAhead('b', -2 * DAY_MS);
    setAhead('a', 2 * DAY_MS);
    await world.runFor(7_000);
    expect(await stored()).toEqual([2]);
  });

  it('the first calls after a suspend of all members get the new time', async () => {
    const { world, members, settle } = await group(code({ expires: 'until' }));
    const start = await settle(members.a!.propose(['now']));
    await settle(members.a!.propose(['save', [{ id: 1, until: start + 60_000 }]]));
    for (const id of FOUNDERS) world.node(id).clock.step(DAY_MS);
    const calls = [members.a!.propose(['now']), members.b!.query(['byId', 1])] as const;
    const [now, user] = await settle(Promise.all(calls));
    expect([now > start + DAY_MS, user]).toEqual([true, undefined]);
  });

  it('a leader that starts ahead deletes nothing early, while a voter is down', async () => {
    const { world, members, problems, deploy, until, stored, setAhead } = await expiring();
    world.crash('b');
    setAhead('a', 2 * DAY_MS);
    await deploy('a', code({ expires: 'until' }, { onExpire: { users() {} } }));
    await until(() => members.a!.status().role === 'leader');
    await world.runFor(6_000);
    expect(await stored()).toEqual([2]);
    expect(problems).toContainEqual(expect.stringMatching(/^a: .* 172800 seconds ahead/));
  });

  it.each([
    ['down', (world: World) => world.crash('b')],
    ['behind', (world: World) => world.node('b').clock.step(-9 * DAY_MS)],
  ])('records expire when two clocks jump, although the third voter is %s', async (_, fault) => {
    const { world, stored, setAhead } = await expiring();
    fault(world);
    for (const id of ['a', 'c']) setAhead(id, 2 * DAY_MS);
    await world.runFor(1_000);
    expect(await stored()).toEqual([]);
  });
});

it('records expire while a full disk stops a build, which then resumes', async () => {
  const fileSystem = new MemoryFileSystem({ maxBytes: 2 ** 20 });
  const disk = { fileSystem, segmentBytes: 2 ** 13, openStore: async () => new MemoryStore() };
  const rules = (more = {}) =>
    code({ expires: 'until', ...more }, { ...disk, onExpire: { users() {} } });
  const { world, members, problems, settle, deploy } = await group(rules(), ['a']);
  const users = Array.from({ length: 1_000 }, (_, id) => ({ id, city: 'Oslo' }));
  const now = await settle(members.a!.propose(['now']));
  const due = { id: -1, until: now + 5_000 };
  await settle(members.a!.propose(['save', [due, ...users]]));
  await settle(members.a!.close());
  await deploy('a', rules({ indexes: ['city'] }));

  const ballast = fileSystem.open('ballast', { mode: 'create' });
  for (let bytes = 2 ** 20; bytes >= 64; bytes /= 2) {
    expect(() => {
      for (;;) ballast.preallocate(ballast.size() + bytes);
    }).toThrow(expect.objectContaining({ code: 'STORAGE_FULL' }));
  }
  await world.runFor(7_000);
  expect(problems.join()).toMatch(/building the index .* the disk is full/);
  expect(await settle(members.a!.query(['byId', -1]))).toBeUndefined();

  ballast.close();
  fileSystem.remove('ballast');
  expect(await settle(members.a!.query(['inCity', 'Oslo']))).toBe(1_000);
});
