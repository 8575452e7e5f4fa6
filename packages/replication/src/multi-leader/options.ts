/** The options of a multi-leader store, their defaults and the limits that follow from them. */

import type { Clock } from '@ds/clock';
import {
  arrayOf,
  type Fields,
  integer,
  narrowing,
  positive,
  required,
  syncFunction,
  type Validator,
  withDefaults,
  word,
} from '@ds/internal';
import type { WithTypedView } from '@ds/storage';
import type { NodeId } from '@ds/transport';
import { CONFLICTS, type Conflicts } from '../conflicts/resolution.ts';
import { checkReplicaOptions, REPLICA_FIELDS, type ReplicaOptions } from '../replica-options.ts';

/** Options of {@link openMultiLeader}. */
export interface MultiLeaderOptions extends ReplicaOptions {
  /**
   * Tells installations with the same cluster name apart, such as staging and production. It is
   * stored with the data, and an engine or peer with another id is rejected. @default none
   */
  readonly installationId?: string;
  /** The leaders to exchange changes with. A link works both ways if either end lists the other. */
  readonly neighbors: readonly NodeId[];
  /**
   * How concurrent writes of a key resolve. Must be the same on all leaders.
   *
   * @default 'siblings'
   */
  readonly conflicts?: Conflicts;
  /**
   * The only leader that executes writes of `key`; the others forward them. Undefined: any. Must be
   * the same function on all leaders.
   */
  readonly home?: (key: Uint8Array) => NodeId | undefined;
  /** The size of the log. A neighbor that needs older changes gets a snapshot. @default 64 MiB */
  readonly maxLogBytes?: number;
  /**
   * Above this many concurrent values of one key, or 512 KiB of them, a local put is rejected.
   * Under `{ merge }` the values are merged instead.
   *
   * @default 64
   */
  readonly maxSiblings?: number;
  /** How far a clock may be from the median of its neighbors and still be used. @default one hour */
  readonly maxClockOffsetMs?: number;
  /**
   * The limit on waiting for other leaders. A round trip must take less than a third of it.
   *
   * @default 5000
   */
  readonly timeoutMs?: number;
  /**
   * The transport channel. Stores that share a transport need different names.
   *
   * @default 'ds.multi-leader'
   */
  readonly name?: string;
  /** The source of hybrid timestamps and timers. @default systemClock */
  readonly clock?: Clock | undefined;
}

export interface Settings extends Required<Omit<MultiLeaderOptions, 'installationId'>> {
  readonly installationId: string | undefined;
  readonly clock: Clock;
  readonly random: () => number;
  readonly self: NodeId;
  /** The settings that all leaders must share, as JSON. */
  readonly configuration: string;
  /** The largest write, and the size at which a batch of changes is closed. */
  readonly batchBytes: number;
  /** How long an idle request is held, and the longest pause before a retry. */
  readonly tickMs: number;
}

export const MAX_KEY_BYTES = 1024;
const MIN_MESSAGE_BYTES = 2 ** 16;

export const nodeId: Validator<NodeId> = /* @__PURE__ */ word(128);
export const nodeIds: Validator<readonly NodeId[]> = /* @__PURE__ */ arrayOf(nodeId);

const FIELDS: Fields<MultiLeaderOptions> = {
  ...REPLICA_FIELDS,
  installationId: narrowing(word(128)),
  neighbors: required(nodeIds),
  conflicts: CONFLICTS,
  home: syncFunction,
  maxLogBytes: integer(1),
  maxSiblings: integer(1, 1024),
  maxClockOffsetMs: positive,
  name: word(64),
};

export function settingsOf(options: WithTypedView<MultiLeaderOptions>): Settings {
  const checked = checkReplicaOptions('openMultiLeader', options, FIELDS);
  const given = withDefaults(checked, {
    conflicts: 'siblings',
    home: () => undefined,
    maxLogBytes: 64 * 2 ** 20,
    maxSiblings: 64,
    maxClockOffsetMs: 3_600_000,
    timeoutMs: 5000,
    name: 'ds.multi-leader',
  });
  const { cluster, transport, store, conflicts, timeoutMs } = given;
  const roomBytes = Math.min(2 ** 20, transport.maxMessageBytes, store.maxValueBytes);
  if (!(roomBytes >= MIN_MESSAGE_BYTES && store.maxKeyBytes > MAX_KEY_BYTES)) {
    throw new RangeError(
      `the transport and engine must accept ${MIN_MESSAGE_BYTES} bytes and keys of ` +
        `${MAX_KEY_BYTES + 1} bytes, got ${roomBytes} and ${store.maxKeyBytes}`,
    );
  }
  const batchBytes = Math.floor(roomBytes / 8);
  const kind = typeof conflicts === 'string' ? conflicts : 'merge';
  return {
    ...given,
    batchBytes,
    installationId: given.installationId,
    neighbors: [...given.neighbors],
    configuration: JSON.stringify({ cluster, conflicts: kind, batchBytes }),
    tickMs: Math.min(500, timeoutMs / 8),
  };
}
