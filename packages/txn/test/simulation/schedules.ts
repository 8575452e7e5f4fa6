/**
 * Scripted schedules across shards. Each interrupts one commit at each of its writes in turn, for a
 * transaction that spans shards and for one that fits a single batch.
 */
import assert from 'node:assert/strict';
import { type Kv, openKv } from '@ds/kv';
import { World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { type DistributedTransactions, openTransactions } from '../../src/index.ts';
import { assertNothingLeft } from './coordinators.ts';
import { ModelShards } from './model-shards.ts';
import { SIMULATED } from './workload.ts';

type Database = DistributedTransactions<'text'>;
type Outcome = 'committed' | 'aborted';
const KEYS = ['a', 'k', 'x'];

/** Coordinator `a` adds 1 to every key, and `b` observes and recovers. */
export class Scene {
  readonly world: World = new World({ seed: 1 });
  readonly shards: ModelShards = new ModelShards(this.world);

  constructor() {
    for (const id of ['a', 'b']) {
      this.world.addNode(id, (environment) => {
        const { clock, random } = environment;
        const kv = this.shards.connect(environment);
        return openTransactions({ kv, clock, random, ...SIMULATED, recoveryMs: 5 });
      });
    }
  }

  /** Runs the world until the call has settled. */
  async on<T>(id: string, call: (db: Database) => Promise<T>): Promise<T> {
    const node = this.world.node<Database>(id);
    await this.world.runUntil(() => node.state === 'running', { withinMs: 1000 });
    return this.settled(call(node.handle));
  }

  async settled<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const settle = () => (isSettled = true);
    promise.then(settle, settle);
    await this.world.runUntil(() => isSettled, { withinMs: 60_000 });
    return promise;
  }

  /** The common value of all keys. */
  async read(): Promise<number> {
    const values = await this.on('b', (db) =>
      db.run((tx) => Promise.all(KEYS.map((key) => tx.get(key)))),
    );
    assert(new Set(values).size === 1, `a commit is partly visible: ${values}`);
    return Number(values[0]);
  }
}

function increment(db: Database, options = {}): Promise<void> {
  return db.run(async (tx) => {
    for (const key of KEYS) await tx.put(key, `${Number((await tx.get(key)) ?? -1) + 1}`);
  }, options);
}

interface Interruption {
  readonly scene: Scene;
  /** Applies the write that was held back. */
  deliver(): void;
  /** Settles with the error of `run`, or with undefined. */
  readonly result: Promise<{ code: string; id: string } | undefined>;
}

/** `interrupt` returns the number of increments that must be visible in the end. */
async function atEveryWrite(options: object, interrupt: (at: Interruption) => Promise<number>) {
  let events = 0;
  for (const boundaries of [['h', 'q'], []]) {
    for (let step = 1, isDone = false; !isDone; step += 1) {
      const scene = new Scene();
      const { world, shards } = scene;
      try {
        shards.boundaries = boundaries;
        await scene.on('b', increment);
        let writes = 0;
        let deliver: (() => void) | undefined;
        shards.intercept = (from, write) =>
          from === 'a' && ++writes === step && !!(deliver = write);
        const result = increment(world.node<Database>('a').handle, options).then(
          () => undefined,
          (error) => error,
        );
        isDone = !(await world.reaches(() => deliver !== undefined, { withinMs: 1000 }));
        if (isDone) assert(step > (boundaries.length > 0 ? 8 : 2), `only ${writes} writes`);
        const expected = isDone ? 1 : await interrupt({ scene, deliver: deliver!, result });
        await world.runFor(1000);
        assert.equal(await scene.read(), expected, `the value after a fault at write ${step}`);
        await scene.on('b', (db) => db.recover({ retentionMs: 0 }));
        assertNothingLeft(shards.entries.values(), KEYS);
        events += world.counts().events;
      } finally {
        await world.close();
      }
    }
  }
  return { events };
}

async function outcomeOf({ scene, result }: Interruption): Promise<Outcome> {
  const error = await scene.settled(result);
  if (error === undefined) return 'committed';
  if (error.code === 'TXN_UNCERTAIN') return scene.on('b', (db) => db.resolve(error.id));
  assert.match(error.code, /^TXN_(CONFLICT|TIMEOUT|UNAVAILABLE)$/);
  return 'aborted';
}

export type Schedule = () => Promise<{ events: number }>;

/** The write is applied before the observer's first read, or only after it. */
export const crashAtEveryWrite: Schedule = async () => {
  const crash = (isEarly: boolean) =>
    atEveryWrite({}, async ({ scene, deliver }) => {
      scene.world.crash('a');
      if (isEarly) deliver();
      const seen = await scene.read();
      if (isEarly) return seen;
      deliver();
      const later = await scene.read();
      // Only a commit in one batch has left no intent that the observer could have aborted.
      assert(later === seen || (later > seen && scene.shards.boundaries.length === 0));
      return later;
    });
  return { events: (await crash(true)).events + (await crash(false)).events };
};

/** The coordinator is cut off with a write in flight, which arrives after the outcome is known. */
export const lateWrite: Schedule = () =>
  atEveryWrite({ maxAttempts: 1, timeoutMs: 100 }, async (at) => {
    at.scene.shards.loss = 1;
    await at.scene.settled(at.result);
    at.scene.shards.loss = 0;
    const outcome = await outcomeOf(at);
    at.deliver();
    return outcome === 'committed' ? 1 : 0;
  });

/** The write is applied, but the coordinator receives no further reply. */
export const lostConnection: Schedule = () =>
  atEveryWrite({ timeoutMs: 100 }, async (at) => {
    at.scene.shards.loss = 1;
    at.deliver();
    await at.scene.settled(at.result);
    at.scene.shards.loss = 0;
    return (await outcomeOf(at)) === 'committed' ? 1 : 0;
  });

/** As `lostConnection`, but `recover` deletes the record before the outcome is looked up. */
export const forgottenCommit: Schedule = () =>
  atEveryWrite({ timeoutMs: 100 }, async (at) => {
    const { scene } = at;
    scene.shards.loss = 1;
    at.deliver();
    await scene.settled(at.result);
    scene.shards.loss = 0;
    await scene.on('b', (db) => db.recover({ retentionMs: 0 }));
    const outcome = await outcomeOf(at).catch((error) => assert.equal(error.code, 'TXN_UNCERTAIN'));
    return outcome === undefined ? scene.read() : Number(outcome === 'committed');
  });

/** Only the response is lost, and the coordinator may retry. */
export const lostResponse: Schedule = () =>
  atEveryWrite({}, async (at) => {
    at.scene.shards.loss = 1;
    at.deliver();
    at.scene.shards.loss = 0;
    return (await outcomeOf(at)) === 'committed' ? 1 : 0;
  });

/** Another process recovers while the coordinator is paused, and the coordinator then continues. */
export const recoveryDuringCommit: Schedule = () =>
  atEveryWrite({ maxAttempts: 1 }, async (at) => {
    const { scene } = at;
    scene.world.suspend('a');
    await scene.on('b', (db) => db.recover());
    await scene.read();
    scene.world.resume('a');
    at.deliver();
    return (await outcomeOf(at)) === 'committed' ? 1 : 0;
  });

/** One of two keys always exists, but never the one that the reader is about to read. */
export const evasiveToken: Schedule = async () => {
  await using kv = await openKv({ store: new MemoryStore() });
  // The reader's calls wait for the mover, which must therefore not yield to the reader's claim.
  const isQueue = (key: unknown) => String.fromCharCode(...(key as Uint8Array)) === '\0txn/queue';
  const heedless: Kv = { ...kv, get: async (key) => (isQueue(key) ? undefined : kv.get(key)) };
  await using mover = await openTransactions({ kv: heedless, ...SIMULATED });
  let events = 0;
  let previous: Promise<unknown> = Promise.resolve();
  const get: Kv['get'] = (key, options) => {
    const name = String.fromCharCode(...(key as Uint8Array));
    if (name !== 'a' && name !== 'x') return kv.get(key, options);
    events += 1;
    const evade = () =>
      mover.run((tx) => Promise.all([tx.delete(name), tx.put(name === 'a' ? 'x' : 'a', '')]));
    const entry = previous.then(evade).then(() => kv.get(key, options));
    previous = entry;
    return entry;
  };
  const evasive: Kv = {
    ...kv,
    get,
    range: kv.range.bind(kv),
    batch: kv.batch.bind(kv),
    guarantees: kv.guarantees,
  };
  await using reader = await openTransactions({
    kv: evasive,
    ...SIMULATED,
    maxAttempts: 1,
    recoveryMs: 50,
  });
  const reading = reader.run(async (tx) => [await tx.get('a'), await tx.get('x')]);
  await assert.rejects(reading, { code: 'TXN_CONFLICT' }, 'the reader found no token');
  return { events };
};
