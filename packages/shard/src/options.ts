/** The options of `openSharded`. */
import type { Clock } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import {
  argument,
  arrayOf,
  CLOCK,
  callable,
  checkOptions,
  integer,
  number,
  object,
  oneOf,
  positive,
  recordOf,
  required,
  syncFunction,
  type Validator,
  validator,
  word,
} from '@ds/internal';
import { expectGuarantees, type Input, type Kv } from '@ds/kv';
import { MAX_SLOTS } from './format/layout.ts';
import { checkDefinitions, type IndexDefinition } from './index-entries/definition.ts';

/** Options of {@link openSharded}. */
export interface ShardedOptions {
  /**
   * The name of this sharded store, in at most 64 bytes. A shard cannot be used under another name.
   * One `map` store can hold the maps of several sharded stores with different names.
   */
  readonly name: string;
  /** Holds the shard map. Needs linearizable reads and conditions. May be one of the shards. */
  readonly map: Kv;
  /**
   * The stores that hold the data, by shard id. When the sharded store is created, all of them
   * become its shards. After that, the map decides which shards exist, and an additional store here
   * is unused until you call `addShard(id)`. Pass plain `Kv`s, and apply `textKv` or `jsonKv` to
   * the router.
   */
  readonly shards: Readonly<Record<string, Kv>>;
  /**
   * The id that `status()` of an earlier router reported. With it, opening fails if it finds
   * another sharded store or none, instead of using or creating one.
   */
  readonly installationId?: string | undefined;
  /**
   * Opens, on first use, a shard that has no handle or whose store was replaced. `address` is the
   * one given to `addShard` or `replaceShard`. The router closes the result.
   */
  readonly connect?: ((id: string, address: string | undefined) => Promise<Kv>) | undefined;
  /**
   * How keys are [partitioned](../docs/partitioning.md).
   *
   * @default 'range', or the choice of an existing store
   */
  readonly by?: 'range' | 'hash' | undefined;
  /**
   * With hash partitioning, the number of slots that keys are hashed to, at most 16,384. A `range`
   * call reads every slot. The number cannot change after the store is created.
   *
   * @default 64
   */
  readonly slots?: number | undefined;
  /**
   * With range partitioning, the keys at which a new store is divided into ranges, in ascending
   * order. The shards take the ranges in turn. Without this option, the first shard holds every
   * key.
   */
  readonly splitAt?: readonly Input[] | undefined;
  /**
   * Returns a key's partition key. Keys with the same result always stay in one shard. Every router
   * must use the same function. With range partitioning it must return a prefix of the key,
   * including the delimiter that ends the prefix.
   *
   * @default the key itself
   */
  readonly partitionKey?: ((key: Uint8Array) => Input) | undefined;
  /** The index definitions, by name. */
  readonly indexes?: Readonly<Record<string, IndexDefinition>> | undefined;
  /**
   * The size of the pieces that a move freezes, one at a time. A piece also has at most 4,096
   * records. Smaller pieces shorten each freeze and cost more round trips.
   *
   * @default 1 MiB
   */
  readonly pieceBytes?: number | undefined;
  /**
   * Paces this router's copying before the freeze. A frozen piece is never throttled.
   *
   * @default unlimited
   */
  readonly maxMoveBytesPerSecond?: number | undefined;
  /**
   * How long a call waits for a shard to serve its key. Each request to a shard or to the map has
   * that store's own timeout. Give all routers the same value, because it also times the takeover
   * of a move.
   *
   * @default 10_000
   */
  readonly timeoutMs?: number | undefined;
  /**
   * How often a router advances a shard's watermark while it writes there. The watermark is a
   * counter with a copy in another store, so it reveals that the shard was restored from a backup.
   * A restore that loses a write is detected, unless the shard or the router crashed within about
   * twice this time of the write. With 0, every write waits for the watermark, and there is no such
   * exception.
   *
   * @default 1000
   */
  readonly watermarkIntervalMs?: number | undefined;
  /** Drives timeouts and background checks. @default systemClock */
  readonly clock?: Clock | undefined;
  /** The source of ids and jitter. @default Math.random */
  readonly random?: (() => number) | undefined;
}

/** Validated options with their defaults. */
export interface Settings extends ShardedOptions {
  readonly definitions: ReturnType<typeof checkDefinitions>;
  readonly pieceBytes: number;
  readonly timeoutMs: number;
  readonly watermarkIntervalMs: number;
  readonly clock: Clock;
  readonly random: () => number;
}

export const shardId: Validator<string> = /* @__PURE__ */ word(64);
export const anyKv: Validator<Kv> = /* @__PURE__ */ validator('a Kv', (value) => {
  const kv = value as Partial<Kv> | undefined;
  const methods = [kv?.get, kv?.range, kv?.put, kv?.batch];
  return methods.every(callable.accepts) && Array.isArray(kv?.guarantees?.reads);
});
export const anyInput: Validator<Input> = /* @__PURE__ */ validator(
  'a non-empty string or Uint8Array',
  (value) => (typeof value === 'string' || value instanceof Uint8Array) && value.length > 0,
);

export function checkShardedOptions(who: string, given: ShardedOptions): Settings {
  const options = checkOptions<ShardedOptions>(who, given, {
    name: required(word(64)),
    map: required(anyKv),
    shards: required(recordOf(object<Kv>('a Kv'))),
    installationId: word(64),
    connect: callable,
    by: oneOf('range', 'hash'),
    slots: integer(1, MAX_SLOTS),
    splitAt: arrayOf(anyInput),
    partitionKey: syncFunction,
    indexes: object('an object'),
    pieceBytes: integer(1),
    maxMoveBytesPerSecond: positive,
    timeoutMs: positive,
    watermarkIntervalMs: number(0),
    clock: CLOCK,
    random: syncFunction,
  });
  for (const [id, kv] of Object.entries(options.shards)) {
    argument(`${who}: a shard id`, id, shardId);
    argument(`${who}: shard '${id}'`, kv, anyKv);
  }
  if (new Set(Object.values(options.shards)).size < Object.keys(options.shards).length) {
    throw new RangeError(`${who}: each shard must be a different Kv`);
  }
  if (options.by === 'hash' ? options.splitAt : options.slots) {
    throw new TypeError(`${who}: slots needs by: 'hash', and splitAt needs by: 'range'`);
  }
  const {
    pieceBytes = 1024 * 1024,
    timeoutMs = 10_000,
    watermarkIntervalMs = 1000,
    clock = recoveringClock(),
    random = Math.random,
  } = options;
  const definitions = checkDefinitions(who, options.indexes);
  for (const [name, { store }] of definitions) {
    if (!store) continue;
    expectGuarantees(store, { reads: ['linearizable'], conditions: true });
    if (Object.values(options.shards).includes(store)) {
      throw new RangeError(`${who}: the store of index '${name}' must not be one of the shards`);
    }
  }
  return { ...options, definitions, pieceBytes, timeoutMs, watermarkIntervalMs, clock, random };
}
