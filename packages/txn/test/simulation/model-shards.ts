/**
 * A cheap model of a sharded `Kv`: linearizable shards whose boundaries move, behind links that
 * delay and lose messages. A request outlives its timeout and its sender, so an uncertain write may
 * be applied much later.
 */
import { offAbort, onAbort } from '@ds/internal';
import {
  type CheckedWrite,
  createKv,
  type Entry,
  type Fence,
  type Guarantees,
  type Input,
  type Kv,
  KvError,
  type ReadCall,
  type WriteCall,
} from '@ds/kv';
import { drawOne, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { type Released, runCoordinators } from './coordinators.ts';
import type { Run } from './one-store.ts';

const GUARANTEES: Guarantees = {
  reads: ['linearizable'],
  acks: ['quorum'],
  atomic: 'shard',
  conflicts: 'none',
  conditions: true,
  watch: false,
  maxKeyBytes: 1024,
  maxBatchBytes: 2 ** 20,
  maxBatchWrites: 1000,
};
/** What the store tells about its shards: nothing, the shard of a key, or also its pinned keys. */
const HINTS = ['none', 'shards', 'pinned', 'pinned'] as const;
const CALL_TIMEOUT_MS = 15;
const MAX_LATE_MS = 400;
export const LAYOUTS: readonly (readonly string[])[] = [['h', 'q'], ['e', 'l', 't'], ['m'], []];

/** One character per byte, so that string order is byte order. */
const text = (key: Input): string => (typeof key === 'string' ? key : String.fromCharCode(...key));
const copy = (entry: Entry): Entry => ({
  ...entry,
  key: entry.key.slice(),
  value: entry.value.slice(),
});

export class ModelShards {
  readonly entries: Map<string, Entry> = new Map();
  readonly counts = { calls: 0, lostMessages: 0, lateWrites: 0, format2Writes: 0 };
  /** The first key of each shard but the first. */
  boundaries: readonly string[] = LAYOUTS[0]!;
  /** The probability that a message is lost. */
  loss = 0;
  /** The probability that a request takes up to `MAX_LATE_MS`. */
  late = 0;
  /** The shard that rejects every call. */
  down: string | undefined;
  /** Returns true to take over the delivery of a write. */
  intercept: (from: string, deliver: () => void) => boolean = () => false;
  readonly #world: World;
  readonly #random: () => number;
  #version = 0;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.fork('links');
  }

  connect(environment: NodeEnvironment, hints: (typeof HINTS)[number] = 'shards'): Kv {
    const kv = createKv({
      guarantees: GUARANTEES,
      get: (key, call) =>
        this.#send(environment, call, () => {
          this.#check([{ key }], call.fence);
          const entry = this.entries.get(text(key));
          return entry && copy(entry);
        }),
      // Each shard is read at a different time.
      range: async ({ gte, lt, limit, reverse }, call) => {
        const [from, to] = [text(gte), lt ? text(lt) : '\u0100'];
        const cuts = [from, ...this.boundaries.filter((cut) => cut > from && cut < to), to];
        const parts = cuts.slice(1).map((end, i) => [cuts[i]!, end] as const);
        const found: Entry[] = [];
        for (const [start, end] of reverse ? parts.reverse() : parts) {
          if (found.length > limit) break;
          const entries = await this.#send(environment, call, () => {
            this.#checkUp(start);
            // Only a range of pinned keys shows them.
            const isShown = (key: string) =>
              !key.startsWith('\0txn/@') || from.startsWith('\0txn/@');
            return [...this.entries.keys()]
              .filter((key) => key >= start && key < end && isShown(key))
              .sort()
              .map((key) => copy(this.entries.get(key)!));
          });
          found.push(...(reverse ? entries.reverse() : entries));
        }
        // A page may end early, as it does when its values are large.
        const length = this.#random() < 0.1 ? Math.min(limit, Math.ceil(found.length / 2)) : limit;
        return { entries: found.slice(0, length), more: found.length > length };
      },
      write: (writes, call) => this.#send(environment, call, () => this.write(writes, call.fence)),
      async close() {},
    });
    if (hints === 'none') return kv;
    const pinned = new Map([0, 1, 2, 3].map((n) => [`s${n}`, `\0txn/@${n}/`]));
    return Object.assign(kv, {
      shardOf: (key: Input) => this.#shardOf(key),
      ...(hints === 'pinned' && { transactionHooks: { pinnedPrefixes: () => pinned } }),
    });
  }

  write(writes: readonly CheckedWrite[], fence: readonly Fence[]): string {
    this.#check(writes, fence);
    for (const [index, { key, if: condition }] of writes.entries()) {
      if (condition === undefined) continue;
      const version = this.entries.get(text(key))?.version;
      const holds =
        typeof condition === 'object'
          ? version === condition.version
          : (version === undefined) === (condition === 'absent');
      if (!holds) throw new KvError('KV_CONFLICT', 'condition failed', { key, version, index });
    }
    const version = `${++this.#version}`;
    for (const write of writes) {
      const { key } = write;
      if (write.type === 'put') this.entries.set(text(key), { key, value: write.value, version });
      if (write.type === 'put' && text(write.value.subarray(0, 5)) === '\xf5txn\x02')
        this.counts.format2Writes += 1;
      if (write.type === 'delete') this.entries.delete(text(key));
    }
    return version;
  }

  #shardOf(key: Input): string {
    if (text(key).startsWith('\0txn/@')) return `s${text(key)[6]}`;
    return `s${this.boundaries.filter((boundary) => boundary <= text(key)).length}`;
  }

  #checkUp(key: Input): void {
    if (this.#shardOf(key) === this.down) throw new KvError('KV_UNAVAILABLE', 'the shard is down');
  }

  #check(keys: readonly { key: Uint8Array }[], fence: readonly Fence[]): void {
    if (new Set([...keys, ...fence].map(({ key }) => this.#shardOf(key))).size > 1) {
      throw new KvError('KV_UNSUPPORTED', 'the call spans several shards');
    }
    this.#checkUp(keys[0]!.key);
    for (const { key, version: expected } of fence) {
      const version = this.entries.get(text(key))?.version;
      if (version !== expected) throw new KvError('KV_FENCED', 'fence failed', { key, version });
    }
  }

  #send<T>({ self, clock }: NodeEnvironment, call: ReadCall | WriteCall, serve: () => T) {
    const random = this.#random;
    const isLost = (): boolean => random() < this.loss && ++this.counts.lostMessages > 0;
    return new Promise<T>((resolve, reject) => {
      const { signal } = call;
      const isWrite = 'ack' in call;
      let isSettled = false;
      const settle = (finish: () => void): void => {
        isSettled = true;
        timer.cancel();
        if (signal) offAbort(signal, abort);
        finish();
      };
      const giveUp = (readError: unknown): void =>
        settle(() => reject(isWrite ? new KvError('KV_UNCERTAIN', 'no response') : readError));
      const abort = (): void => giveUp(signal!.reason);
      const timer = clock.setTimer(CALL_TIMEOUT_MS, () =>
        giveUp(new KvError('KV_UNAVAILABLE', 'no response')),
      );
      if (signal) onAbort(signal, abort);
      this.counts.calls += 1;
      if (isLost()) return;
      const deliver = (): void => {
        let finish: () => void;
        try {
          const result = serve();
          if (isWrite && isSettled) this.counts.lateWrites += 1;
          finish = () => resolve(result);
        } catch (error) {
          if (!(error instanceof KvError)) throw error;
          finish = () => reject(error);
        }
        if (!isLost()) clock.setTimer(random(), () => settle(finish));
      };
      if (isWrite && this.intercept(self, deliver)) return;
      const isLate = random() < this.late;
      this.#world.after(isLate ? MAX_LATE_MS * random() ** 2 : random(), deliver);
    });
  }
}

/** One seeded run of the coordinators over model shards. */
export async function runModelShards(seed: number, released?: Released): Promise<Run> {
  const random = seededRandom(seed, 'configuration');
  const world = new World({ seed, maxEvents: 300_000 });
  const shards = new ModelShards(world);
  const hints = drawOne(random, HINTS);
  let isHealed = false;
  const move = (): void => {
    shards.boundaries = drawOne(random, LAYOUTS);
    if (!isHealed) world.after(100 * random(), move);
  };
  try {
    const run = await runCoordinators(world, {
      stepMs: 1,
      timeoutMs: 120,
      transactions: 40,
      released,
      faultShare: drawOne(random, [0, 0.02, 0.05]),
      connect: async (environment) => shards.connect(environment, hints),
      startFaults() {
        shards.loss = drawOne(random, [0, 0.003, 0.015]);
        shards.late = drawOne(random, [0, 0.005, 0.02]);
        if (random() < 0.5) move();
        // The first shard has the reserved keys.
        if (random() < 0.4) {
          world.after(100 * random(), () => (shards.down = isHealed ? undefined : 's0'));
          world.after(100 + 100 * random(), () => (shards.down = undefined));
        }
      },
      async heal() {
        isHealed = true;
        Object.assign(shards, { loss: 0, late: 0, down: undefined });
        await world.runFor(MAX_LATE_MS);
      },
    });
    return { ...run, ...shards.counts };
  } finally {
    await world.close();
  }
}
