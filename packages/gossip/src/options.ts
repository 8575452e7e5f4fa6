import type { Clock } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import {
  anyOf,
  argument,
  arrayOf,
  callable,
  checkOptions,
  type Fields,
  flag,
  integer,
  isPlainObject,
  MONOTONIC_CLOCK,
  number,
  oneOf,
  recordOf,
  required,
  TRANSPORT_WITH_PEERS,
  text,
  validator,
  withDefaults,
  word,
} from '@ds/internal';
import { checkNodeId, type NodeId, type Transport } from '@ds/transport';
import { GossipError } from './errors.ts';
import { MAX_METADATA_BYTES, type Metadata, metadataShape } from './member-record.ts';
import { addressText, MAX_MESSAGE_BYTES } from './messages.ts';
import { type GossipPreset, type GossipSettings, PRESETS } from './settings.ts';
import type { CoreOptions } from './swim.ts';

/**
 * Options of {@link openGossip}. Each of the {@link GossipSettings} overrides the preset's value.
 */
export interface GossipOptions extends Partial<GossipSettings> {
  /** The cluster's name, up to 128 bytes. Messages that carry another name are dropped. */
  readonly cluster: string;
  /**
   * Gossip opens one channel on it, and does not close the transport. Its `self` is the
   * node's id, and its `maxMessageBytes` must be at least 64 KiB.
   */
  readonly transport: Transport;
  /** The transport channel, which must be equal on all members. @default 'gossip' */
  readonly name?: string;
  /**
   * The members to join through: ids that the transport can already reach, or an address for each
   * id. This node is ignored, so all nodes can share one list. @default none
   */
  readonly seeds?: readonly NodeId[] | Readonly<Record<NodeId, string>>;
  /**
   * The address that the other members pass to their transport's `setPeer`. At most 256 bytes.
   *
   * @default none
   */
  readonly address?: string;
  /** This node's initial metadata. @default {} */
  readonly metadata?: Metadata;
  /** The defaults of the {@link GossipSettings}. @default 'lan' */
  readonly preset?: GossipPreset;
  /** Only its monotonic time is used. @default systemClock */
  readonly clock?: Clock | undefined;
  /** Returns a number in [0, 1). Its sequence must differ on each start. @default Math.random */
  readonly random?: (() => number) | undefined;
  /** Receives rejected messages, addresses and members, once a minute per code. @default console.warn */
  readonly onProblem?: (problem: GossipError) => unknown;
}

export interface ResolvedOptions extends CoreOptions {
  readonly transport: Transport;
  readonly name: string;
  readonly seedAddresses: ReadonlyMap<NodeId, string>;
  readonly clock: Clock;
  readonly onProblem: (problem: GossipError) => unknown;
}

const interval = number(1, 86_400_000);

const FIELDS: Fields<GossipOptions> = {
  cluster: required(word(128)),
  transport: required(TRANSPORT_WITH_PEERS),
  name: word(64),
  seeds: anyOf(
    'an array of node ids, or an object of node ids and addresses',
    arrayOf(text),
    recordOf(addressText),
  ),
  address: addressText,
  // `encodeMetadata` checks the values.
  metadata: validator('a plain object of strings', isPlainObject),
  preset: oneOf('lan', 'wan', 'local'),
  clock: MONOTONIC_CLOCK,
  random: callable,
  onProblem: callable,
  probeIntervalMs: interval,
  probeTimeoutMs: interval,
  indirectProbes: integer(0, 64),
  suspicionMultiplier: number(1, 1_000),
  gossipIntervalMs: interval,
  fanout: integer(1, 64),
  retransmitMultiplier: integer(1, 64),
  syncIntervalMs: interval,
  reconnectIntervalMs: interval,
  retentionMs: number(0),
  maxMembers: integer(2, 65_536),
  lifeguard: flag,
};

export function resolveOptions(options: GossipOptions): ResolvedOptions {
  const {
    cluster,
    transport,
    name = 'gossip',
    seeds = [],
    address = null,
    metadata = {},
    preset = 'lan',
    clock = recoveringClock(),
    random = Math.random,
    onProblem = ({ message }: GossipError) => console.warn(`@ds/gossip: ${message}`),
    ...overrides
  } = checkOptions('openGossip', options, FIELDS);
  const settings: GossipSettings = withDefaults(overrides, PRESETS[preset]);
  if (settings.probeTimeoutMs >= settings.probeIntervalMs) {
    throw new RangeError(
      `openGossip: probeTimeoutMs must be less than probeIntervalMs (${settings.probeIntervalMs}), got ${settings.probeTimeoutMs}`,
    );
  }
  const { self, maxMessageBytes } = transport;
  argument(
    "openGossip: the transport's maxMessageBytes",
    maxMessageBytes,
    number(MAX_MESSAGE_BYTES),
  );
  const seedAddresses = new Map<NodeId, string>(Array.isArray(seeds) ? [] : Object.entries(seeds));
  const seedIds: readonly NodeId[] = Array.isArray(seeds) ? seeds : [...seedAddresses.keys()];
  for (const id of seedIds) checkNodeId(id);
  seedAddresses.delete(self);
  return {
    cluster,
    self,
    address,
    metadata: encodeMetadata(metadata),
    seeds: seedIds.filter((id) => id !== self),
    settings,
    random,
    transport,
    name,
    seedAddresses,
    clock,
    onProblem,
  };
}

export function encodeMetadata(metadata: Metadata): string {
  for (const [key, value] of Object.entries(isPlainObject(metadata) ? metadata : {})) {
    argument(`metadata.${key}`, value, text);
  }
  const json = JSON.stringify({ ...argument('metadata', metadata, metadataShape) });
  const bytes = new TextEncoder().encode(json).length;
  if (bytes <= MAX_METADATA_BYTES) return json;
  throw new GossipError(
    'GOSSIP_TOO_LARGE',
    `metadata must be at most ${MAX_METADATA_BYTES} bytes as JSON, got ${bytes}; keep larger data in a store`,
  );
}
