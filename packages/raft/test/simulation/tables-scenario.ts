/**
 * A group with tables, whose three generated versions declare different indexes and handlers. While a
 * client writes, members crash and restart with any version, so deploys pause and roll back. Members are
 * also cut off, added and removed. After the last call, their wall clocks jump. In the end the group is
 * backed up, and restored under another name and version.
 *
 * It checks:
 *  1. Every answer of an index equals a scan of the same state, in a command and in any member's query.
 *  2. No caller gets the outcome of a call that has met an unfinished index, even if its code caught that.
 *  3. A leader that declares the unique rule accepts no new duplicate.
 *  4. The table ends equal to the client's model, so each command took effect once, also after a wait.
 *  5. A count always agrees with the records that expire with a handler. Without one, none is seen late.
 *  6. The members end equal, with only the indexes that they declare, and an idle group writes nothing.
 *  7. One wrong clock in an idle group ends no live session.
 *  8. Every expired seat is freed by its handler, although some leaders lack that.
 */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { sleep } from '@ds/clock';
import { drawFaults, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { type TableReaders, type TableWriters, table, typedReader } from '@ds/storage';
import { openLsmStore } from '@ds/storage-lsm';
import {
  backupRaftMember,
  type CommandContext,
  connectRaftGroup,
  type NamedMember,
  openRaftMember,
} from '../../src/index.ts';
import { collect, finish, restore, runOn } from './backup-scenario.ts';

const FOUNDERS = ['a', 'b', 'c'];
const NODES = [...FOUNDERS, 'd'];
/** It is never removed, and always has the handler of seats, so that this stays declared. */
const KEEPER = 'c';
const USERS = 300;
const EVENTS = 10;
const START_MS = Date.UTC(2031);
const DAY_MS = 86_400_000;
/** It outlasts every run. */
const LONG_SESSION = { id: -2, until: START_MS + DAY_MS };
const INDEXES = [['colour'], ['size'], ['colour', 'size']] as const;

interface User {
  readonly id: number;
  readonly colour: number;
  readonly size: number | null;
  readonly email: string;
  readonly writes: number;
}

interface Version {
  readonly indexes: readonly (typeof INDEXES)[number][];
  readonly isUnique: boolean;
  readonly freesSeats: boolean;
}

type Wish = Omit<User, 'writes'>;
type Timed = { id: number; until: number };

function rulesOf({ indexes, isUnique, freesSeats }: Version, counts: { waits: number }) {
  const tables = {
    users: table<User>({ key: 'id', indexes, unique: isUnique ? ['email'] : [] }),
    holds: table<Timed>({ key: 'id', expires: 'until' }),
    sessions: table<Timed>({ key: 'id', expires: 'until' }),
    seats: table<Timed & { seat: number }>({ key: 'id', unique: ['seat'], expires: 'until' }),
    counts: table<{ name: string; value: number }>({ key: 'name' }),
  };
  type Writer = TableWriters<typeof tables>;
  type Reader = TableReaders<typeof tables>;

  const held = (db: Reader, name = 'held') => db.counts.get({ name })?.value ?? 0;
  const count = (db: Writer, by: number, name = 'held') =>
    db.counts.put({ name, value: held(db, name) + by });

  /** Returns what is wrong. It catches every error, as careless code would. */
  function check(db: Reader, like: Wish, { now }: CommandContext): string[] {
    const faults: string[] = [];
    const all = db.users.find();
    try {
      for (const fields of indexes) {
        const found = db.users.find(Object.fromEntries(fields.map((each) => [each, like[each]])));
        const scanned = all.filter((user) => fields.every((each) => user[each] === like[each]));
        if (!isDeepStrictEqual(found, scanned)) faults.push(`[${fields}] differs from a scan`);
      }
      const owners = all.filter(({ email }) => email === like.email);
      if (isUnique && !isDeepStrictEqual(db.users.find({ email: like.email }), owners)) {
        faults.push('the unique index differs from a scan');
      }
    } catch (error) {
      counts.waits += 1;
      faults.push(`an outcome was delivered after: ${error}`);
    }
    if (held(db) !== db.holds.find().length) faults.push('the count differs from the holds');
    if (db.sessions.find().some(({ until }) => until <= now)) faults.push('a session is overdue');
    if (!db.sessions.get({ id: LONG_SESSION.id })) faults.push('a live session has ended');
    return faults;
  }

  const commands = {
    check,
    fill(db: Writer, users: User[]) {
      for (const user of users) db.users.put(user);
      db.sessions.put(LONG_SESSION);
    },
    save(db: Writer, wish: Wish) {
      db.users.put({ ...wish, writes: (db.users.get({ id: wish.id })?.writes ?? 0) + 1 });
      return { isUnique };
    },
    remove: (db: Writer, id: number) => db.users.delete({ id }),
    hold(db: Writer, id: number, { now }: CommandContext) {
      db.holds.put({ id, until: now + 700 });
      count(db, 1);
      db.sessions.put({ id, until: now + 400 });
    },
    take(db: Writer, { id, seat }: { id: number; seat: number }, { now }: CommandContext) {
      if (db.seats.get({ id }) || db.seats.get({ seat })) return;
      db.seats.put({ id, seat, until: now + 300 });
      count(db, 1, 'taken');
    },
  };
  const queries = {
    check,
    users: (db: Reader) => db.users.find(),
    taken: (db: Reader) => held(db, 'taken'),
  };
  const onExpire = {
    holds: (db: Writer) => count(db, -1),
    ...(freesSeats && { seats: (db: Writer) => count(db, -1, 'taken') }),
  };
  return { tables, commands, queries, onExpire };
}

type Rules = ReturnType<typeof rulesOf>;
type Member = NamedMember<Rules['commands'], Rules['queries']>;

export interface TablesRun {
  readonly answers: number;
  /** The attempts that have met an unfinished index. */
  readonly waits: number;
  readonly duplicates: number;
  readonly memberChanges: number;
  /** The snapshots that a running member has installed. */
  readonly transfers: number;
  readonly events: number;
}

export async function runTables(seed: number): Promise<TablesRun> {
  const { network, disk } = drawFaults(seededRandom(seed, 'faults'));
  const world = new World({ seed, network, disk, wallMs: START_MS });
  const random = seededRandom(seed, 'program');
  const below = (bound: number) => Math.floor(random() * bound);
  const pick = <T>(list: readonly T[]) => list[below(list.length)]!;
  const run = <T>(work: Promise<T>) => finish(world, work);

  const versions = Array.from({ length: 3 }, () => ({
    indexes: INDEXES.filter(() => below(2) === 0),
    isUnique: below(2) === 0,
    freesSeats: below(2) === 0,
  }));
  const deployed = new Map<string, Version>();
  const members = new Map<string, Member>();
  const model = new Map<number, User>();
  const problems: string[] = [];
  const counts = { answers: 0, waits: 0, duplicates: 0, memberChanges: 0, transfers: 0 };

  async function open(host: NodeEnvironment, version: Version): Promise<Member> {
    const { self, transport, fileSystem, clock, random } = host;
    const founders = [FOUNDERS, ['clone']].find((ids) => ids.includes(self)) ?? [];
    const member = await openRaftMember({
      ...{ members: founders, bootstrap: true, directory: 'data' },
      ...{ transport, fileSystem, clock, random, segmentBytes: 2 ** 16 },
      ...{ snapshotEveryEntries: 32, compactionTailEntries: 4 },
      openStore: openLsmStore,
      onProblem: (problem: string) => void problems.push(problem),
      ...rulesOf(self === KEEPER ? { ...version, freesSeats: true } : version, counts),
    });
    member.subscribe(({ type }) => (counts.transfers += Number(type === 'reset')));
    return member;
  }

  async function deploy(id: string, version: Version): Promise<void> {
    if (deployed.has(id)) world.crash(id);
    deployed.set(id, version);
    members.set(id, await runOn(world, id, (host) => open(host, version)));
  }

  const wishFor = (id: number): Wish => ({
    id,
    colour: below(4),
    size: below(4) || null,
    email: `${below(2 * USERS)}`,
  });
  async function expectAgreement(answer: Promise<string[]>): Promise<void> {
    assert.deepEqual(await answer, []);
    counts.answers += 1;
  }

  /** Calls of one writer are sequential, so the model knows the state on which each runs. */
  async function write(client: Pick<Member, 'propose'>): Promise<void> {
    const wish = wishFor(below(USERS + 20));
    const { id, email } = wish;
    if (below(5) === 0) return assert.equal(await client.propose(['remove', id]), model.delete(id));

    const isNew = model.get(id)?.email !== email;
    const isTaken = isNew && model.values().some((user) => user.email === email);
    try {
      const { isUnique } = await client.propose(['save', wish]);
      assert.ok(!(isUnique && isTaken), 'a duplicate was accepted');
      model.set(id, { ...wish, writes: (model.get(id)?.writes ?? 0) + 1 });
    } catch (error) {
      if (Object(error).refusalCode !== 'duplicate') throw error;
      assert.ok(isTaken, 'a free value was refused');
      counts.duplicates += 1;
    }
  }

  const leader = () => members.values().find((each) => each.status().role === 'leader');
  async function settledLeader(): Promise<Member> {
    await world.runUntil(() => leader() !== undefined, { withinMs: 60_000 });
    return leader()!;
  }

  /** Adds the node that is not a member, or else removes a follower. */
  async function changeMembers(): Promise<void> {
    const { node } = await settledLeader();
    const { members: current } = node.status();
    const outside = NODES.find((id) => !current.includes(id));
    const change = outside
      ? ({ type: 'voter', id: outside } as const)
      : ({
          type: 'remove',
          id: pick(current.filter((id) => id !== node.self && id !== KEEPER)),
        } as const);
    // It fails if leadership is lost, or while another change is under way.
    const [{ status }] = await run(Promise.allSettled([node.changeMembers([change])]));
    if (status === 'fulfilled') counts.memberChanges += 1;
  }

  /**
   * Skews a node's clock for a second, and may restart the node with it. No call may be under way,
   * because calls use their member's own clock.
   */
  async function jumpClock(wrong: string, byMs: number): Promise<void> {
    world.node(wrong).clock.step(byMs);
    if (below(3) === 0) await deploy(wrong, deployed.get(wrong)!);
    await world.runFor(1_000);
    world.node(wrong).clock.step(-byMs);
  }

  /** The group has been left alone, so its expiries and builds must come to an end. */
  async function checkAtRest(ids: readonly string[]): Promise<void> {
    await world.runFor(8_000);
    const declared = ids.map((id) => deployed.get(id)!);
    const indexes = new Set(declared.flatMap(({ indexes }) => indexes)).size;
    const entries = indexes + Number(declared.some(({ isUnique }) => isUnique));
    const first = members.get(ids[0]!)!;
    const { lastIndex } = first.status();

    for (const id of ids) {
      const { query, machine } = members.get(id)!;
      await run(expectAgreement(query(['check', wishFor(0)])));
      assert.equal(await run(query(['taken'])), 0, 'a seat has expired without its handler');
      const expected = [...model.values()].sort((one, other) => one.id - other.id);
      assert.deepEqual(await run(query(['users'])), expected, 'the table differs from the model');
      assert.deepEqual([...machine.range()], [...first.machine.range()], 'the members differ');
    }
    // Beside the users and their entries: two counts, five layouts, the declarations, and the long
    // session with its entry.
    // The value `true` marks the address of old duplicates.
    const keys = [...typedReader(first.machine).range()].filter(
      ({ value }) => value !== true,
    ).length;
    assert.equal(keys, model.size * (1 + entries) + 10, 'keys are missing or left over');
    await world.runFor(2_000);
    assert.equal(first.status().lastIndex, lastIndex, 'an idle group writes');
  }

  try {
    for (const id of NODES) await deploy(id, versions[0]!);
    const { client, clock } = await runOn(world, 'web', ({ transport, clock, random }) => {
      const ports = { transport, clock, random, onProblem() {} };
      return { clock, client: connectRaftGroup<Member>({ ...ports, members: FOUNDERS }) };
    });
    for (let id = 0; id < USERS; id += 1)
      model.set(id, { ...wishFor(id), email: `${id}`, writes: 0 });
    await run(client.propose(['fill', [...model.values()]]));

    // A handler binds the other members once its declaration is stored, which lost messages can delay.
    const state = typedReader(members.get(KEEPER)!.machine);
    const isDeclared = () => JSON.stringify(state.get([null, '']) ?? {}).includes(`"${KEEPER}"`);
    await world.runFor(2_000);
    await world.runUntil(isDeclared, { withinMs: 60_000 });

    let isBusy = true;
    const repeat = async (pauseMs: number, call: (round: number) => Promise<unknown>) => {
      for (let round = 0; isBusy; round += 1) {
        await call(round);
        await sleep(clock, below(pauseMs));
      }
    };
    const load = Promise.all([
      repeat(60, () => write(client)),
      repeat(500, (round) => client.propose(['hold', round])),
      repeat(300, () => client.propose(['take', { id: below(3), seat: below(3) }])),
      repeat(600, () => expectAgreement(client.propose(['check', wishFor(0)]))),
    ]);
    load.catch(() => (isBusy = false));

    for (let event = 0; event < EVENTS && isBusy; event += 1) {
      const id = pick(NODES);
      const kind = below(6);
      if (kind === 0) await changeMembers();
      else if (kind === 1) world.partition([[id], [...NODES.filter((each) => each !== id), 'web']]);
      else await deploy(id, pick(versions));
      await world.runFor(kind === 1 ? 2_000 : below(300));
      world.heal();
      // The questions below wait for a build, which the next event should sometimes interrupt.
      if (below(3) === 0) continue;

      // The member that has just started asks first, when its indexes are least likely to be ready.
      const { members: current } = (await settledLeader()).status();
      for (const asked of [id, pick(NODES)].filter((each) => current.includes(each))) {
        await run(expectAgreement(members.get(asked)!.query(['check', wishFor(0)])));
      }
    }
    isBusy = false;
    for (const [id, version] of deployed) {
      if (!version.freesSeats) await deploy(id, { ...version, freesSeats: true });
    }
    await run(load);
    await run(client.propose(['hold', -1]));
    await jumpClock((await settledLeader()).self, 365 * DAY_MS);
    await jumpClock(pick(NODES), pick([365, -365]) * DAY_MS);
    const last = await settledLeader();
    await checkAtRest(last.status().members);

    // The restored member inherits the declarations of members that it has never had.
    const backup = await run(collect(backupRaftMember(last)));
    for (const id of [...NODES, 'web']) world.crash(id);
    deployed.set('clone', pick(versions));
    const clone = await runOn(world, 'clone', async (host) => {
      await restore(host, backup, ['clone']);
      return open(host, deployed.get('clone')!);
    });
    members.set('clone', clone);
    await run(expectAgreement(clone.query(['check', wishFor(0)])));
    await checkAtRest(['clone']);

    const unexpected = problems.filter(
      (problem) =>
        problem.includes('will be tried again') && !problem.includes('finish the deploy'),
    );
    assert.deepEqual(unexpected, []);
    return { ...counts, events: EVENTS };
  } finally {
    for (const { id } of world.nodes) world.crash(id);
    await world.close();
  }
}
