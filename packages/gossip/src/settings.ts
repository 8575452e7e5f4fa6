/** The protocol's parameters, and the formulas that scale them with the cluster size `n`. */

/**
 * The protocol's parameters, in which `n` is the number of live members. Use the same settings on
 * all nodes.
 */
export interface GossipSettings {
  /**
   * The protocol period: a node probes one member per period.
   *
   * @default 1,000 (`lan`), 5,000 (`wan`) or 200 (`local`)
   */
  readonly probeIntervalMs: number;
  /**
   * The wait for a direct ack before probing indirectly. Must be less than the period.
   *
   * @default 500 (`lan`), 3,000 (`wan`) or 100 (`local`)
   */
  readonly probeTimeoutMs: number;
  /** The number of members that are asked to probe indirectly. @default 3 */
  readonly indirectProbes: number;
  /**
   * A suspect is declared dead after at least this many periods, times `max(1, log10 n)`. With
   * Lifeguard it takes up to 6 times as long, until two more members confirm.
   *
   * @default 4, or 6 with `wan`
   */
  readonly suspicionMultiplier: number;
  /**
   * The time between gossip rounds while there are rumors to spread.
   *
   * @default 200 (`lan`), 500 (`wan`) or 50 (`local`)
   */
  readonly gossipIntervalMs: number;
  /** The number of members contacted per gossip round. @default 3, or 4 with `wan` */
  readonly fanout: number;
  /** A node sends each rumor this many times, times `max(2, ceil(log10(n + 1)))`. @default 4 */
  readonly retransmitMultiplier: number;
  /**
   * The time between full state exchanges, times `max(1, ceil(log2 n) - 4)`.
   *
   * @default 30,000 (`lan`), 60,000 (`wan`) or 3,000 (`local`)
   */
  readonly syncIntervalMs: number;
  /**
   * The time between attempts to contact one dead member and one absent seed.
   *
   * @default 5,000 (`lan`), 30,000 (`wan`) or 1,000 (`local`)
   */
  readonly reconnectIntervalMs: number;
  /**
   * How long a dead member is remembered and retried. See
   * [tombstones](../docs/internals.md#tombstones) for the minimum.
   *
   * @default 24 hours
   */
  readonly retentionMs: number;
  /**
   * The most live members, including this node. Dead members give way to new ones.
   *
   * @default 4,096
   */
  readonly maxMembers: number;
  /**
   * Enables local health awareness, dynamic suspicion timeouts and the buddy system. They protect
   * healthy members from the accusations of slow ones.
   *
   * @default true
   */
  readonly lifeguard: boolean;
}

/** Timing defaults for a data centre (`lan`), several regions (`wan`) or one machine (`local`). */
export type GossipPreset = 'lan' | 'wan' | 'local';

const LAN: GossipSettings = {
  probeIntervalMs: 1_000,
  probeTimeoutMs: 500,
  indirectProbes: 3,
  suspicionMultiplier: 4,
  gossipIntervalMs: 200,
  fanout: 3,
  retransmitMultiplier: 4,
  syncIntervalMs: 30_000,
  reconnectIntervalMs: 5_000,
  retentionMs: 86_400_000,
  maxMembers: 4_096,
  lifeguard: true,
};

export const PRESETS: Readonly<Record<GossipPreset, GossipSettings>> = {
  lan: LAN,
  wan: {
    ...LAN,
    probeIntervalMs: 5_000,
    probeTimeoutMs: 3_000,
    suspicionMultiplier: 6,
    gossipIntervalMs: 500,
    fanout: 4,
    syncIntervalMs: 60_000,
    reconnectIntervalMs: 30_000,
  },
  local: {
    ...LAN,
    probeIntervalMs: 200,
    probeTimeoutMs: 100,
    gossipIntervalMs: 50,
    syncIntervalMs: 3_000,
    reconnectIntervalMs: 1_000,
  },
};

/** The independent confirmations that reduce a suspicion's timeout to its minimum. */
export const CONFIRMATIONS = 2;
const MAX_SUSPICION_FACTOR = 6;

/** Lifeguard's dynamic timeout, which falls logarithmically with each confirmation. */
export function suspicionMs(settings: GossipSettings, n: number, confirmations: number): number {
  const min = settings.suspicionMultiplier * Math.max(1, Math.log10(n)) * settings.probeIntervalMs;
  // Besides the suspect and its first accuser, a small cluster has too few members to confirm.
  if (!settings.lifeguard || n - 2 < CONFIRMATIONS) return min;
  const max = MAX_SUSPICION_FACTOR * min;
  const progress = Math.log(confirmations + 1) / Math.log(CONFIRMATIONS + 1);
  return Math.max(min, max - (max - min) * progress);
}

/**
 * How often a node sends each rumor. The factor is at least 2, because with 1, a cluster of under
 * ten nodes would miss about one rumor in a few hundred.
 */
export function retransmitLimit(settings: GossipSettings, n: number): number {
  return settings.retransmitMultiplier * Math.max(2, Math.ceil(Math.log10(n + 1)));
}

/** A full exchange costs O(n) bytes, so large clusters make fewer of them. */
export function syncDelayMs(settings: GossipSettings, n: number): number {
  return settings.syncIntervalMs * Math.max(1, Math.ceil(Math.log2(n)) - 4);
}
