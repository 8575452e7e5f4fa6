/** What a replicator is given. */

import type { Clock } from '@ds/clock';
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  number,
  object,
  required,
} from '@ds/internal';
import type { CrdtError } from '../errors.ts';
import type { Replicated } from './deprecated.ts';
import type { SyncMessage } from './sync-message.ts';
import type { VersionVector } from './version-vector.ts';

/**
 * The document to replicate: a `Text`, a `DeltaReplica`, or anything else with these methods.
 * `after` may be ignored. It says that the first so many changes that became known here need not be
 * looked at, which makes the cost that of what is new.
 */
export interface Replicable {
  version(after?: number): VersionVector;
  /**
   * What `known` lacks; `known` is good until this returns. It may leave out what follows after
   * `maxBytes`.
   */
  updateSince(known: VersionVector, maxBytes?: number, after?: number): Uint8Array;
  /**
   * May return, for each replica, how many changes there are up to those of `update`. The sender
   * has all of these, so they are not sent to it.
   */
  apply(update: Uint8Array): VersionVector | void;
  /**
   * The id under which this copy makes changes, and how many it has made: a `Text` has both. Then
   * two copies that use one id are found out, and `apply` throws `CRDT_REPLICA_TAKEN`.
   */
  readonly replica?: number;
  readonly edits?: number;
  /** Calls `listener` after each change, until the returned function is called. */
  onChange?(listener: (change: unknown, origin: 'local' | 'remote') => void): () => void;
}

/** A channel of `@ds/transport` is one. */
export interface SyncChannel {
  send(to: string, message: SyncMessage): unknown;
  onMessage(handle: (from: string, message: SyncMessage) => void): () => void;
  /** Whether it is closed, as with its transport. No timer keeps the process alive for it then. */
  isClosed?(): boolean;
}

/** A `Transport` of `@ds/transport` is one. */
export interface Neighbours {
  peers(): Iterable<string>;
  onPeer(
    listener: (event: { readonly kind: 'up' | 'down'; readonly peer: string }) => void,
  ): () => void;
}

export interface ReplicatorOptions {
  readonly replicated: Replicable | Replicated;
  readonly channel: SyncChannel;
  readonly neighbours: Neighbours;
  /** @default systemClock */
  readonly clock?: Pick<Clock, 'setTimer'>;
  /** How long changes wait, so that several are sent together. @default 20 */
  readonly batchMs?: number;
  /** How often peers compare what they know. @default 1000 */
  readonly exchangeMs?: number;
  /** About how large an update may be; what is more follows. @default 256 KiB */
  readonly maxUpdateBytes?: number;
  /** Called after something arrived. */
  readonly onApplied?: () => void;
  /** Called with all that a peer knows, as `Text.forget` asks for. @default nothing */
  readonly onReport?: (from: string, known: VersionVector) => void;
  /**
   * Called when a peer's message could not be applied.
   * @default a console warning for the first message that cannot be decoded
   */
  readonly onRejected?: (from: string, error: CrdtError) => void;
}

const MAX_DELAY_MS = 2 ** 31 - 1;
/** What may be left out. */
export const SETTINGS: Fields<Omit<ReplicatorOptions, 'replicated' | 'channel' | 'neighbours'>> = {
  clock: object<Pick<Clock, 'setTimer'>>('a clock', 'setTimer'),
  batchMs: number(0, MAX_DELAY_MS),
  exchangeMs: number(1, MAX_DELAY_MS),
  maxUpdateBytes: number(1, 2 ** 30),
  onApplied: callable,
  onReport: callable,
  onRejected: callable,
};
const FIELDS: Fields<ReplicatorOptions> = {
  replicated: required(
    object<Replicable>('a Text, a DeltaReplica, or an object', 'updateSince', 'apply'),
  ),
  channel: required(object<SyncChannel>('a channel', 'send', 'onMessage')),
  neighbours: required(object<Neighbours>('a transport', 'peers', 'onPeer')),
  ...SETTINGS,
};

export function checkReplicatorOptions(options: ReplicatorOptions): void {
  checkOptions('Replicator', options, FIELDS);
  const { version, known } = options.replicated as Partial<Replicable & Replicated>;
  argument('Replicator: replicated.version', known ?? version, callable);
}

/** Returns the version vector of `document`, under the current or the deprecated method name. */
export function versionOf(document: Replicable | Replicated, after?: number): VersionVector {
  return 'known' in document ? document.known(after) : document.version(after);
}
