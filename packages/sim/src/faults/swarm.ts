/**
 * Swarm testing: each seed selects its own subset of faults and their intensities, because enabling
 * all faults together masks bugs that only one of them exposes.
 *
 * Source: Groce, Zhang, Eide, Chen and Regehr, "Swarm testing", ISSTA 2012. The intensities follow
 * TigerBeetle's simulator.
 */

import { checkOptions } from '@ds/internal';
import type { DiskOptions } from '../disk/disk-options.ts';
import { drawChance, drawOne, type Random } from '../kernel/random.ts';
import type { Latency } from '../network/latency.ts';
import type { NetworkOptions } from '../network/network-options.ts';
import { CLOCKS, TOLERANCE } from '../validators.ts';
import type { World } from '../world.ts';
import type { ChaosPace } from './chaos-options.ts';

/** The fault mix of one run. Pass its fields to {@link World}, {@link skewClocks} and `chaos`. */
export interface Faults {
  /** For the option `network` of `new World`. */
  readonly network: Partial<NetworkOptions>;
  /** For the option `disk` of `new World`. */
  readonly disk: Partial<DiskOptions>;
  /** For the options of {@link chaos}. */
  readonly chaos: ChaosPace;
  /** For {@link skewClocks}. */
  readonly clocks: ClockFaults;
}

/** The bounds within which {@link skewClocks} draws. */
export interface ClockFaults {
  /** Maximum wall-clock offset in either direction. */
  readonly maxOffsetMs: number;
  /** Maximum drift of wall and monotonic clocks, in parts per million. */
  readonly maxDriftPpm: number;
}

/**
 * Optional faults that a protocol tolerates in addition to crashes, network faults, slowness and
 * clock skew.
 */
export interface Tolerance {
  /**
   * After a power loss, an extended file may expose stale bytes of deleted files. A checksum alone
   * does not detect them. @default false
   */
  readonly staleTails?: boolean;
  /** Disk calls may fail, and disks may be temporarily full. @default false */
  readonly failingDisks?: boolean;
  /** Synced data may be corrupted by bit rot or misdirected writes. @default false */
  readonly damage?: boolean;
  /** Nodes may restart with an empty disk. @default false */
  readonly lostDisks?: boolean;
}

/**
 * Generates a random fault mix. Message loss, duplication, reordering, crashes, pauses and
 * partitions are each enabled for half of the seeds. The other tolerated kinds are all disabled for
 * half of the seeds, and sparse or dense for the rest. Each extra kind slows progress, which masks
 * bugs that need a long run.
 */
export function drawFaults(random: Random, tolerance: Tolerance = {}): Faults {
  checkOptions('drawFaults', tolerance, TOLERANCE);
  const density = drawOne(random, DENSITIES);
  const some = (strongest: number): number => (drawChance(random, 0.5) ? random() * strongest : 0);
  const every = (shortestMs: number, probability: number): number => {
    const everyMs = shortestMs * (1 + 9 * random());
    return random() < probability ? everyMs : Number.POSITIVE_INFINITY;
  };
  const bytesPerMs = (least: number): number =>
    random() < density / 2 ? least * 10 ** (3 * random()) : Number.POSITIVE_INFINITY;
  const { staleTails = false, failingDisks = false, damage = false, lostDisks = false } = tolerance;
  const syncMs = drawOne(random, [0.2, 0.5, 2, 10]);
  const staleTail = some(1) * (staleTails ? 1 : 0);
  return {
    network: {
      loss: some(0.3),
      duplicate: some(0.3),
      reorder: some(0.5),
      delay: drawDelays(random),
      bytesPerMs: bytesPerMs(200),
      whenFull: drawOne(random, ['saturate', 'drop']),
    },
    disk: {
      sync: { minMs: syncMs / 5, meanMs: syncMs, maxMs: syncMs * 10 },
      bytesPerMs: bytesPerMs(500),
      staleTail,
    },
    chaos: {
      crashEveryMs: every(500, 0.5),
      blackoutEveryMs: every(500, density),
      pauseEveryMs: every(500, 0.5),
      slowEveryMs: every(500, density),
      partitionEveryMs: every(500, 0.5),
      clogEveryMs: every(300, density),
      flapEveryMs: every(500, density),
      badLinkEveryMs: every(300, density),
      slowDiskEveryMs: every(500, density),
      clockEveryMs: every(500, density),
      fullDiskEveryMs: every(1_000, failingDisks ? density : 0),
      failDiskEveryMs: every(1_000, failingDisks ? density : 0),
      rotEveryMs: every(1_000, damage ? density : 0),
      misdirectEveryMs: every(1_000, damage ? density : 0),
      loseDiskEveryMs: every(2_000, lostDisks ? density : 0),
    },
    clocks: { maxOffsetMs: some(60_000), maxDriftPpm: some(1_000) },
  };
}

const DENSITIES = [0, 0, 0.25, 0.6];

/** Picks a latency distribution, from LAN to WAN and from short-tailed to long-tailed. */
function drawDelays(random: Random): Latency {
  const typicalMs = drawOne(random, [0.5, 1, 2, 5, 15]);
  const maxMs = typicalMs * drawOne(random, [2, 10, 100]);
  return drawOne<Latency>(random, [
    { kind: 'constant', ms: typicalMs },
    { kind: 'uniform', minMs: typicalMs / 5, maxMs: typicalMs * 2 },
    { kind: 'exponential', minMs: typicalMs / 5, meanMs: typicalMs, maxMs },
    { kind: 'log-normal', medianMs: typicalMs, sigma: 0.5 + random(), maxMs },
    { kind: 'pareto', minMs: typicalMs / 2, shape: 1 + 2 * random(), maxMs },
  ]);
}

/** Gives each node's clock a random offset and drift. */
export function skewClocks(world: World, faults: ClockFaults): void {
  const { maxOffsetMs, maxDriftPpm } = checkOptions('skewClocks', faults, CLOCKS);
  const random = world.fork('clocks');
  for (const { id, clock } of world.nodes) {
    const offsetMs = (random() * 2 - 1) * maxOffsetMs;
    const driftPpm = (random() * 2 - 1) * maxDriftPpm;
    if (!world.takes(`skew-clock ${id}`)) continue;
    clock.setOffset(offsetMs);
    clock.setDrift(driftPpm);
  }
}
