/**
 * Plans the data migration between two views.
 *
 * Correctly placed data does not move. A node that gains a part copies it from a node that loses
 * it, preferably in the same zone. If no node loses the part, its former owner is the source and
 * keeps it.
 */
import { argument, checkOptions, integer, type Validator, validator } from '@ds/internal';
import { compareBytes, type Key } from './hash/key.ts';
import { nodesAt, preferenceList } from './preference-list.ts';
import type { View } from './view.ts';
import { VIEW } from './view.ts';
import { canonicalJson } from './view-changes.ts';

/** The half-open range `[start, end)` of positions or keys. Without `end` it is unbounded. */
export interface Region {
  /** The first position or key of the region. */
  readonly start: number | string;
  /** The first position or key after it; absent in the last region. */
  readonly end?: number | string;
}

/** The data that one node must send to another. */
export interface Move<Part> {
  /** The node that has the data. */
  readonly from: string;
  /** The node that needs it. */
  readonly to: string;
  /** The regions or keys to send. */
  readonly parts: readonly Part[];
}

/** Options of {@link planMigration}. */
export interface PlanOptions {
  /** The replication factor: how many nodes of the preference list hold each key. @default 1 */
  readonly copies?: number;
}

const KEYS: Validator<Iterable<Key>> = /* @__PURE__ */ validator(
  'an iterable of keys, such as an array',
  (value) =>
    typeof value === 'object' &&
    value !== null &&
    Symbol.iterator in value &&
    !(value instanceof Uint8Array),
);

/**
 * Returns the moves between two views. Without `keys`, parts are regions of `positionOf` values (of
 * keys, for `KeyRanges`). With `keys`, parts are those keys that move.
 *
 * @throws {TypeError} without `keys`, unless both views partition the same position space
 * @example
 * ```ts
 * const grown = nextView(ring, { epoch: 2, nodes: [...ring.nodes, 'cache-4'] });
 * for (const { from, to, parts } of planMigration(ring, grown)) console.log(from, to, parts);
 * ```
 */
export function planMigration(before: View, after: View, options?: PlanOptions): Move<Region>[];
/** Returns the moves of those `keys` that change nodes. This works for every placement. */
export function planMigration<K extends Key>(
  before: View,
  after: View,
  options: PlanOptions & {
    /** The keys to plan for. */
    readonly keys: Iterable<K>;
  },
): Move<K>[];
export function planMigration(
  before: View,
  after: View,
  options: PlanOptions & {
    /** Absent for a plan of regions. */
    readonly keys?: Iterable<Key>;
  } = {},
): Move<Region | Key>[] {
  argument('planMigration: the view before', before, VIEW);
  argument('planMigration: the view after', after, VIEW);
  const fields = { copies: integer(1), keys: KEYS };
  const { copies = 1, keys } = {
    ...checkOptions<typeof options>('planMigration', options, fields),
  };

  const moves = new Map<string, Move<Region | Key> & { parts: (Region | Key)[] }>();
  const zones = new Map([...before.nodes, ...after.nodes].map(({ id, zone }) => [id, zone]));
  const addMoves = (
    part: Region | Key,
    oldReplicas: readonly string[],
    newReplicas: readonly string[],
  ): void => {
    const leaving = oldReplicas.filter((id) => !newReplicas.includes(id));
    for (const to of newReplicas.filter((id) => !oldReplicas.includes(id))) {
      // Prefer a source in the same zone. If no node gives up its copy, the former owner sends one.
      const sameZone = leaving.findIndex((id) => zones.get(id) === zones.get(to));
      const [from = oldReplicas[0]!] = leaving.splice(Math.max(sameZone, 0), 1);
      const name = JSON.stringify([from, to]);
      if (!moves.has(name)) moves.set(name, { from, to, parts: [] });
      moves.get(name)!.parts.push(part);
    }
  };

  if (keys) {
    for (const key of keys) {
      addMoves(key, preferenceList(before, key, copies), preferenceList(after, key, copies));
    }
  } else {
    const starts = commonStarts(before, after);
    const listOf = (view: View, start: number | string): string[] =>
      nodesAt(view, typeof start === 'string' ? view.positionOf(start) : start, copies);
    starts.forEach((start, i) => {
      const region = i + 1 < starts.length ? { start, end: starts[i + 1]! } : { start };
      addMoves(region, listOf(before, start), listOf(after, start));
    });
  }

  return [...moves.values()].map((move) => (keys ? move : { ...move, parts: joined(move.parts) }));
}

/** Coalesces adjacent regions. */
function joined(parts: readonly (Region | Key)[]): Region[] {
  const regions: Region[] = [];
  for (const region of parts as readonly Region[]) {
    const last = regions.at(-1);
    if (last?.end === region.start) regions[regions.length - 1] = { ...region, start: last.start };
    else regions.push(region);
  }
  return regions;
}

/** The positions at which the owner may change in either view. */
function commonStarts(before: View, after: View): (number | string)[] {
  const own = before.borders?.();
  const others = after.borders?.();
  if (!own || !others || settingsOf(before) !== settingsOf(after)) {
    const kinds = [before, after].map((view) => view.kind).join(' and ');
    throw new TypeError(`planMigration: ${kinds} share no regions with these settings: pass keys`);
  }
  const [first] = own;
  if (typeof first === 'string') {
    const starts = new Set([...own, ...others] as string[]);
    return [...starts].sort((a, b) => compareBytes(encode(a), encode(b)));
  }
  const starts = new Set([0, ...Array.from([...own, ...others], (border) => Number(border) + 1)]);
  return [...starts].filter((start) => start < 2 ** 32).sort((a, b) => a - b);
}

function encode(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

/** The settings that determine the position of a key. */
function settingsOf(view: View): string {
  return canonicalJson({ ...view, epoch: 0, nodes: [], owners: [] });
}
