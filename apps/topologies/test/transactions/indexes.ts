/**
 * Transactions over the indexes of a sharded store, while coordinators crash and ranges move.
 *
 * An oracle applies each transaction at the instant that a shard stores its commit record, which
 * gives every committed state. Each result must equal one of the states during its call.
 */
import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import { ManualClock } from '@ds/clock/memory';
import { type Kv, openKv, type Write } from '@ds/kv';
import { isReservedKey, peekStored } from '@ds/kv/internal';
import { openSharded, type ShardedKv } from '@ds/shard';
import { drawOne, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { type DistributedTransactions, openTransactions } from '@ds/txn';

/** A user's value is `<team><email>`, one character each. */
type State = Readonly<Record<string, string | undefined>>;
interface Process extends NodeEnvironment {
  readonly kv: ShardedKv;
  readonly db: DistributedTransactions<'text'>;
}

const USERS = [...'adkmtx'];
const TEAMS = [...'12'];
const EMAILS = [...'ABCDEFG'];
const SHARDS = ['left', 'right'];
const OPERATIONS = 24;
const EXPECTED = /^(TXN_(DUPLICATE|TIMEOUT|UNAVAILABLE|UNCERTAIN)|KV_(UNAVAILABLE|UNCERTAIN))$/;

const text = (bytes: Uint8Array): string => String.fromCharCode(...bytes);

/** Rejects anything but a user's value, so an intent or a reserved key fails the write. */
function field(value: Uint8Array, at: number): string[] {
  assert.match(text(value), /^[12][A-G]$/);
  return [text(value)[at]!];
}

const indexes = {
  team: { keys: (value: Uint8Array) => field(value, 0) },
  email: { unique: true, keys: (value: Uint8Array) => field(value, 1) },
};

class Oracle {
  readonly states: State[] = [{}];
  readonly #writes = new Map<string, Record<string, string | undefined>>();

  /** Notes the writes of each transaction, from a batch that a coordinator sends. */
  sent(batch: readonly Write[]): void {
    const inOneBatch = commitIdOf(batch);
    for (const write of batch) {
      const key = write.key as Uint8Array;
      if (write.type === 'check' || isReservedKey(key)) continue;
      const stored = write.type === 'put' ? peekStored(key, write.value as Uint8Array) : undefined;
      const id = stored?.type === 'intent' ? stored.id : inOneBatch;
      const value =
        stored?.type === 'intent' ? stored.after : stored?.type === 'value' && stored.value;
      if (id)
        this.#writes.set(id, {
          ...this.#writes.get(id),
          [text(key)]: value ? text(value) : undefined,
        });
    }
  }

  /** Notes a batch that a shard has applied. */
  applied(batch: readonly Write[]): void {
    const id = commitIdOf(batch) ?? '';
    const writes = this.#writes.get(id);
    if (this.#writes.delete(id)) this.states.push({ ...this.states.at(-1), ...writes });
  }

  /** Returns a function that lists the states from now until it is called. */
  window(): () => State[] {
    const first = this.states.length - 1;
    return () => this.states.slice(first);
  }
}

function commitIdOf(batch: readonly Write[]): string | undefined {
  const record = batch.find(
    (write) =>
      write.type === 'put' &&
      write.value instanceof Uint8Array &&
      peekStored(write.key as Uint8Array, write.value).type === 'committed',
  );
  return record && text(record.key as Uint8Array).slice(-37);
}

const membersOf = (state: State, team: string): string[] =>
  USERS.filter((user) => state[user]?.[0] === team).map((user) => `${user}=${state[user]}`);

export async function runIndexes(
  seed: number,
): Promise<{ events: number } & Record<string, number>> {
  const random = seededRandom(seed, 'configuration');
  await using world = new World({ seed, maxEvents: 200_000 });
  const oracle = new Oracle();
  const counts = { queries: 0, plainQueries: 0, duplicates: 0, moves: 0, crashes: 0 };
  const open = () => openKv({ store: new MemoryStore(), clock: new ManualClock(), random });
  const stores = [await open(), await open()];
  const layout = random() < 0.5 ? { splitAt: ['l'] } : ({ by: 'hash', slots: 4 } as const);
  const working = new Set<string>();
  let started = Number.POSITIVE_INFINITY;

  function link(store: Kv, { clock, random }: NodeEnvironment): Kv {
    const calls = (['get', 'range', 'put', 'delete', 'batch'] as const).map((method) => [
      method,
      async (...args: unknown[]) => {
        await sleep(clock, random() < 0.05 ? 12 * random() : random());
        const result = await Reflect.apply(store[method], store, args);
        if (method === 'batch') oracle.applied(args[0] as Write[]);
        return result;
      },
    ]);
    return { ...store, ...Object.fromEntries(calls) };
  }

  async function change({ db, random }: Process): Promise<void> {
    const [one, other] = [drawOne(random, USERS), drawOne(random, USERS)];
    const value = drawOne(random, TEAMS) + drawOne(random, EMAILS);
    const kind = drawOne(random, ['put', 'put', 'put', 'swap', 'swap', 'delete']);
    await db.run(async (tx) => {
      if (kind === 'put') return tx.put(one, value);
      if (kind === 'delete') return tx.delete(one);
      const [first, second] = await Promise.all([tx.get(one), tx.get(other)]);
      await (second ? tx.put(one, second) : tx.delete(one));
      await (first ? tx.put(other, first) : tx.delete(other));
    });
  }

  async function query({ db, random }: Process): Promise<void> {
    const team = drawOne(random, TEAMS);
    const [limit, reverse] = [drawOne(random, [1, 2, 100]), random() < 0.5];
    const window = oracle.window();
    const rows = await db.run((tx) => tx.query('team', { eq: team, limit, reverse }));
    const found = rows.map(({ key, value }) => `${key}=${value}`).join();
    const scans = window().map((state) => {
      const members = membersOf(state, team);
      return (reverse ? members.reverse() : members).slice(0, limit).join();
    });
    assert(
      scans.includes(found),
      `a query found [${found}], but scans found [${scans.join('] [')}]`,
    );
    counts.queries += 1;
  }

  /** Outside a transaction, each record is read at its own instant. */
  async function plainQuery({ kv, db, random }: Process): Promise<void> {
    const team = drawOne(random, TEAMS);
    const window = oracle.window();
    const members = (await kv.index('team').query({ eq: team })).entries;
    const all = (await db.kv.range()).entries;
    const states = window();
    for (const user of USERS) {
      const [member, value] = [members, all].map((entries) => {
        const entry = entries.find(({ key }) => text(key) === user);
        return entry && text(entry.value);
      });
      const asMember = (state: State) => (state[user]?.[0] === team ? state[user] : undefined);
      assert(
        states.some((state) => asMember(state) === member),
        `a query found ${user}=${member}`,
      );
      assert(
        states.some((state) => state[user] === value),
        `a plain read found ${user}=${value}`,
      );
    }
    counts.plainQueries += 1;
  }

  async function move({ kv, random }: Process): Promise<void> {
    const slot = drawOne(random, [0, 1, 2, 3]);
    const keys = drawOne(random, [{ lt: 'h' }, { gte: 'h', lt: 'q' }, { gte: 'q' }]);
    await kv.move('by' in layout ? { slots: [slot, slot] } : keys, drawOne(random, SHARDS));
    counts.moves += 1;
  }

  async function work(process: Process): Promise<void> {
    const steps = [change, change, change, change, change, query, query, query, plainQuery];
    while (started++ < OPERATIONS) {
      const step =
        process.self === 'a' && process.random() < 0.15 ? move : drawOne(process.random, steps);
      await step(process).catch((error) => {
        if (!EXPECTED.test(error.code)) throw error;
        if (error.code === 'TXN_DUPLICATE') counts.duplicates += 1;
      });
    }
  }

  function start(process: Process): void {
    working.add(process.self);
    void Promise.all([work(process), work(process)]).then(() => working.delete(process.self));
  }

  const boot = (id: string) =>
    world.addNode(id, async (environment): Promise<Process> => {
      const { clock, random } = environment;
      const [left, right] = stores.map((store) => link(store, environment)) as [Kv, Kv];
      const shared = { clock, random, timeoutMs: 2000 };
      const kv = await openSharded({
        name: 'users',
        map: left,
        shards: { left, right },
        indexes,
        ...layout,
        ...shared,
      });
      const batch: Kv['batch'] = (writes, options) => {
        oracle.sent(writes);
        return kv.batch(writes, options);
      };
      const options = { encoding: 'text', asyncContext: false, recoveryMs: 100 } as const;
      return {
        ...environment,
        kv,
        db: await openTransactions({ kv: { ...kv, batch }, ...options, ...shared }),
      };
    });

  async function settle<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const done = () => (isSettled = true);
    promise.then(done, done);
    await world.runUntil(() => isSettled, { withinMs: 60_000 });
    return promise;
  }

  const first = boot('a');
  await world.runUntil(() => first.state === 'running', { withinMs: 1000 });
  const { kv, db } = first.handle;
  for (const name of Object.keys(indexes)) await settle(kv.index(name).build());
  const nodes = [first, boot('b'), boot('c')];
  await world.runUntil(() => nodes.every(({ state }) => state === 'running'), { withinMs: 1000 });
  started = 0;
  for (const { handle } of nodes) start(handle);
  if (random() < 0.6) {
    world.after(80 * random(), () => {
      world.crash('c');
      working.delete('c');
      counts.crashes += 1;
    });
  }
  await world.runUntil(() => working.size === 0, { withinMs: 60_000 });

  for (const state of oracle.states) {
    const emails = Object.values(state).flatMap((value) => value?.[1] ?? []);
    assert.equal(
      new Set(emails).size,
      emails.length,
      `an email is shared: ${JSON.stringify(state)}`,
    );
  }
  await settle(plainQuery(first.handle));
  const final = await settle(db.run((tx) => tx.query('team')));
  assert.deepEqual(
    final.map(({ key, value }) => `${key}=${value}`),
    TEAMS.flatMap((team) => membersOf(oracle.states.at(-1)!, team)),
  );
  for (const name of Object.keys(indexes)) {
    const report = await settle(kv.index(name).verify());
    assert(report.ok, `index ${name}: ${JSON.stringify(report)}`);
  }
  return { events: world.counts().events, commits: oracle.states.length - 1, ...counts };
}
