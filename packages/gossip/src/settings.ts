/** The protocol's parameters, and the formulas that scale them with the cluster size `n`. */

export interface GossipSettings {
  /** The protocol period: a node probes one member per period. */
  readonly probeIntervalMs: number;
  /** The wait for a direct ack before probing indirectly. Must be less than the period. */
  readonly probeTimeoutMs: number;
  /** The number of members that are asked to probe indirectly. */
  readonly indirectProbes: number;
  /** A suspect is declared dead after at least this many periods, times `max(1, log10 n)`. */
  readonly suspicionMultiplier: number;
  /** The time between gossip rounds while there are rumors to spread. */
  readonly gossipIntervalMs: number;
  /** The number of members contacted per gossip round. */
  readonly fanout: number;
  /** A node sends each rumor this many times, times `max(2, ceil(log10(n + 1)))`. */
  readonly retransmitMultiplier: number;
  /** The time between full state exchanges, times `max(1, ceil(log2 n) - 4)`. */
  readonly syncIntervalMs: number;
  /** The time between attempts to contact one dead member and one absent seed. */
  readonly reconnectIntervalMs: number;
  /** How long a dead member is remembered and retried. */
  readonly retentionMs: number;
  /** The most live members, including this node. Dead members give way to new ones. */
  readonly maxMembers: number;
  /** Enables local health awareness, dynamic suspicion timeouts and the buddy system. */
  readonly lifeguard: boolean;
}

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

/** The floor of 2 keeps a cluster of under ten nodes from missing one rumor in a few hundred. */
export function retransmitLimit(settings: GossipSettings, n: number): number {
  return settings.retransmitMultiplier * Math.max(2, Math.ceil(Math.log10(n + 1)));
}

/** A full exchange costs O(n) bytes, so large clusters make fewer of them. */
export function syncDelayMs(settings: GossipSettings, n: number): number {
  return settings.syncIntervalMs * Math.max(1, Math.ceil(Math.log2(n)) - 4);
}
