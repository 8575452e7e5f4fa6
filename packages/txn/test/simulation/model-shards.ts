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
import { runCoordinators } from './coordinators.ts';
import type { Run } from './one-store.ts';

const GUARANTEES: Guarantees = {
  ...{ reads: ['linearizable'], acks: ['quorum'], atomic: 'shard', conflicts: 'none' },
  ...{ conditions: true, watch: false },
  ...{ maxKeyBytes: 1024, maxBatchBytes: 2 ** 20, maxBatchWrites: 1000 },
};
const CALL_TIMEOUT_MS = 15;
const MAX_LATE_MS = 400;
const LAYOUTS = [['h', 'q'], ['e', 'l', 't'], ['m'], []];

/** One character per byte, so that string order is byte order. */
const text = (key: Input): string => (typeof key === 'string' ? key : String.fromCharCode(...key));
const copy = (entry: Entry): Entry => ({
  ...entry,
  ...{ key: entry.key.slice(), value: entry.value.slice() },
});

export class ModelShards {
  readonly entries: Map<string, Entry> = new Map();
  readonly counts = { calls: 0, lostMessages: 0, lateWrites: 0 };
  /** The first key of each shard but the first. */
  boundaries: readonly string[] = LAYOUTS[0]!;
  /** The probability that a message is lost. */
  loss = 0;
  /** The probability that a request takes up to `MAX_LATE_MS`. */
  late = 0;
  /** Returns true to take over the delivery of a write. */
  intercept: (from: string, deliver: () => void) => boolean = () => false;
  readonly #world: World;
  readonly #random: () => number;
  #version = 0;

  constructor(world: World) {
    this.#world = world;
    this.#random = world.fork('links');
  }

  connect(environment: NodeEnvironment, hasHints = true): Kv {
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
          const entries = await this.#send(environment, call, () =>
            [...this.entries.keys()]
              .filter((key) => key >= start && key < end)
              .sort()
              .map((key) => copy(this.entries.get(key)!)),
          );
          found.push(...(reverse ? entries.reverse() : entries));
        }
        // A page may end early, as it does when its values are large.
        const length = this.#random() < 0.1 ? Math.min(limit, Math.ceil(found.length / 2)) : limit;
        return { entries: found.slice(0, length), more: found.length > length };
      },
      write: (writes, call) => this.#send(environment, call, () => this.write(writes, call.fence)),
      async close() {},
    });
    return hasHints ? Object.assign(kv, { shardOf: (key: Input) => this.#shardOf(key) }) : kv;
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
      if (write.type === 'delete') this.entries.delete(text(key));
    }
    return version;
  }

  #shardOf(key: Input): string {
    return `s${this.boundaries.filter((boundary) => boundary <= text(key)).length}`;
  }

  #check(keys: readonly { key: Uint8Array }[], fence: readonly Fence[]): void {
    if (new Set([...keys, ...fence].map(({ key }) => this.#shardOf(key))).size > 1) {
      throw new KvError('KV_UNSUPPORTED', 'the call spans several shards');
    }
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
export async function runModelShards(seed: number): Promise<Run> {
  const random = seededRandom(seed, 'configuration');
  const world = new World({ seed, maxEvents: 300_000 });
  const shards = new ModelShards(world);
  const hasHints = random() < 0.8;
  let isHealed = false;
  const move = (): void => {
    shards.boundaries = drawOne(random, LAYOUTS);
    if (!isHealed) world.after(100 * random(), move);
  };
  try {
    const run = await runCoordinators(world, {
      ...{ stepMs: 1, timeoutMs: 120, transactions: 40 },
      faultShare: drawOne(random, [0, 0.02, 0.05]),
      connect: async (environment) => shards.connect(environment, hasHints),
      startFaults() {
        shards.loss = drawOne(random, [0, 0.003, 0.015]);
        shards.late = drawOne(random, [0, 0.005, 0.02]);
        if (random() < 0.5) move();
      },
      async heal() {
        isHealed = true;
        Object.assign(shards, { loss: 0, late: 0 });
        await world.runFor(MAX_LATE_MS);
      },
    });
    return { ...run, ...shards.counts };
  } finally {
    await world.close();
  }
}
