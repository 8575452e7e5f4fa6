/** The options of a replicated store, with their requirements and defaults. */
import { type Clock, systemClock } from '@ds/clock';
import type { View } from '@ds/hashring';
import {
  signal as abortSignal,
  anyNumber,
  anyOf,
  argument,
  CLOCK,
  callable,
  checkOptions,
  integer,
  matching,
  name as nonEmpty,
  number,
  object,
  positive,
  required,
  TRANSPORT_WITH_PEERS,
  validator,
  word,
} from '@ds/internal';
import { expectGuarantees, type Kv } from '@ds/kv';
import type { FileSystem } from '@ds/storage';
import type { Transport } from '@ds/transport';
import { BLOCK_BYTES } from '../files/block-file.ts';
import { FILE_SYSTEM } from '../validate.ts';
import { MAX_CHUNK_BYTES, MAX_PIECE_BYTES } from './protocol.ts';

/** Options of {@link openReplicatedObjects}. */
export interface ReplicatedObjectsOptions {
  /**
   * The name node. It must be linearizable, have atomic conditional batches, and lose no write in a
   * failover. It is not closed with the store.
   */
  readonly kv: Kv;
  /**
   * Connects this node with the data nodes, and must authenticate them. It must carry messages of
   * 80 KiB.
   */
  readonly transport: Transport;
  /**
   * The data nodes and their zones, by transport id, as a view of `@ds/hashring`. A function lets
   * the membership change.
   */
  readonly view: View | (() => View);
  /** Where this node keeps its chunks. Omit it on a client that is not in the view. */
  readonly directory?: string | undefined;
  /** The file system of `directory`. @default nodeFileSystem() */
  readonly fileSystem?: FileSystem | undefined;
  /**
   * Separates the stores on one transport and `Kv`: 1 to 48 letters, digits, `_` and `-`.
   * @default 'default'
   */
  readonly name?: string | undefined;
  /**
   * The prefix of the store's keys in `kv`. It limits the length of an object's key to the `Kv`'s
   * `maxKeyBytes`, minus the length of this prefix, minus 2.
   * @default `objects/${name}/`
   */
  readonly prefix?: string | undefined;
  /**
   * Copies of each chunk, at most 16. It must be the same on all nodes.
   * @default 3
   */
  readonly replicas?: number | undefined;
  /**
   * How many copies of each chunk must be on disk before a put succeeds. If it is 2 or more and the
   * view has several zones, the copies must be in at least two zones. Pass a function to let the
   * number follow the membership.
   * @default a majority of `replicas`
   */
  readonly minReplicas?: number | (() => number) | undefined;
  /** A put holds one chunk in memory. At most 64 MiB. @default 8 MiB */
  readonly chunkBytes?: number | undefined;
  /** For one request to a data node, and for retrying an unavailable `Kv`. @default 10000 */
  readonly timeoutMs?: number | undefined;
  /**
   * The pause between background repair passes; `Infinity` for none. The timer keeps the process
   * alive until `close()`.
   * @default 60000
   */
  readonly repairIntervalMs?: number | undefined;
  /** The mean time between two background scrubs of a chunk. @default 7 days */
  readonly scrubIntervalMs?: number | undefined;
  /** How long a node may be away before background repair replaces its copies. @default 5 minutes */
  readonly lostAfterMs?: number | undefined;
  /**
   * How long a replaced or deleted version stays readable for running reads. A read that takes
   * longer fails with `OBJECTS_CHANGED`. A data node that starts judges this age by its wall clock.
   * @default 10 minutes
   */
  readonly retentionMs?: number | undefined;
  /** How long after its writer's last heartbeat an upload is abandoned. @default 10 minutes */
  readonly uploadTimeoutMs?: number | undefined;
  /**
   * Asked before the chunks of dead objects are removed. False keeps them until a later pass.
   * @private
   */
  readonly mayCollect?: ((signal: AbortSignal) => Promise<boolean>) | undefined;
  /** Drives timeouts and background repair. @default systemClock */
  readonly clock?: Clock | undefined;
  /** The source of ids, which must differ between nodes and restarts. @default Math.random */
  readonly random?: (() => number) | undefined;
  /** Aborts opening. */
  readonly signal?: AbortSignal | undefined;
}

type Optional = 'mayCollect' | 'directory' | 'fileSystem' | 'signal';

export type Settings = {
  readonly [Name in Exclude<
    keyof ReplicatedObjectsOptions,
    Optional | 'view' | 'minReplicas'
  >]-?: NonNullable<ReplicatedObjectsOptions[Name]>;
} & Pick<ReplicatedObjectsOptions, Optional> & {
    readonly view: () => View;
    readonly minReplicas: () => number;
    readonly pieceBytes: number;
  };

const WHO = 'openReplicatedObjects';
const MINUTE_MS = 60_000;
const MAX_REPLICAS = 16;
/** Room in a message for the fields beside its piece. */
const ENVELOPE_BYTES = 16 * 1024;
const VIEW = object<View>('a view of @ds/hashring', 'ownerOf', 'positionOf');
const INTERVAL = validator<number>(
  'a number greater than 0, or Infinity',
  (value) => typeof value === 'number' && value > 0,
  'number',
);

export function settingsOf(options: ReplicatedObjectsOptions): Settings {
  const given = checkOptions<ReplicatedObjectsOptions>(WHO, options, {
    kv: required(object<Kv>('a Kv', 'get', 'range', 'batch')),
    transport: required(TRANSPORT_WITH_PEERS),
    view: required(anyOf('a view of @ds/hashring, or a function that returns one', callable, VIEW)),
    directory: nonEmpty,
    fileSystem: FILE_SYSTEM,
    name: matching('1 to 48 letters, digits, "_" and "-"', /^[\w-]{1,48}$/),
    prefix: word(256),
    replicas: integer(1, MAX_REPLICAS),
    minReplicas: anyOf('a number, or a function that returns one', anyNumber, callable),
    chunkBytes: integer(1, MAX_CHUNK_BYTES),
    timeoutMs: positive,
    repairIntervalMs: INTERVAL,
    scrubIntervalMs: INTERVAL,
    lostAfterMs: number(0),
    retentionMs: number(0),
    uploadTimeoutMs: positive,
    mayCollect: callable,
    clock: CLOCK,
    random: callable,
    signal: abortSignal,
  });
  const { kv, transport, view, name = 'default', replicas = 3, random = Math.random } = given;
  const { minReplicas: least = Math.floor(replicas / 2) + 1 } = given;
  const upToReplicas = integer(1, replicas);
  const minReplicas = (): number =>
    argument(`${WHO}: minReplicas`, typeof least === 'function' ? least() : least, upToReplicas);
  minReplicas();
  expectGuarantees(kv, {
    reads: ['linearizable'],
    atomic: 'store',
    conflicts: 'none',
    conditions: true,
    lossyFailover: false,
    maxBatchWrites: 4,
  });
  const room = integer(BLOCK_BYTES + ENVELOPE_BYTES);
  const maxMessageBytes = Math.min(Math.floor(transport.maxMessageBytes), 2 * MAX_PIECE_BYTES);
  argument(`${WHO}: the transport's maxMessageBytes`, maxMessageBytes, room);
  const blocks = Math.floor((maxMessageBytes - ENVELOPE_BYTES) / BLOCK_BYTES);
  const currentView = (): View =>
    argument(`${WHO}: the view`, typeof view === 'function' ? view() : view, VIEW);
  if (
    given.directory === undefined &&
    currentView().nodes.some(({ id }) => id === transport.self)
  ) {
    throw new TypeError(`${WHO}: ${transport.self} is in the view, so it needs a directory`);
  }
  return {
    ...given,
    view: currentView,
    name,
    prefix: given.prefix ?? `objects/${name}/`,
    replicas,
    minReplicas,
    chunkBytes: given.chunkBytes ?? 8 * 2 ** 20,
    pieceBytes: Math.min(MAX_PIECE_BYTES, blocks * BLOCK_BYTES),
    timeoutMs: given.timeoutMs ?? 10_000,
    repairIntervalMs: given.repairIntervalMs ?? MINUTE_MS,
    scrubIntervalMs: given.scrubIntervalMs ?? 7 * 24 * 60 * MINUTE_MS,
    lostAfterMs: given.lostAfterMs ?? 5 * MINUTE_MS,
    retentionMs: given.retentionMs ?? 10 * MINUTE_MS,
    uploadTimeoutMs: given.uploadTimeoutMs ?? 10 * MINUTE_MS,
    mayCollect: given.mayCollect,
    clock: given.clock ?? systemClock,
    random,
  };
}
