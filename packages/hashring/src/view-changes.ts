/** Membership changes: deriving and comparing views, and locating data across them. */
import { argument, validator } from '@ds/internal';
import { derivedFrom } from './derived-points.ts';
import { HashringError } from './errors.ts';
import type { Key } from './hash/key.ts';
import { NODES, readNodes } from './nodes.ts';
import { POINT_SOURCE } from './points.ts';
import { preferenceList } from './preference-list.ts';
import { type Owner, VIEW, type View, type ViewOptions } from './view.ts';

/** The options to change. All others are kept. */
export type Change = Partial<ViewOptions> & {
  /** The new epoch, which must exceed the view's. */
  readonly epoch: number;
};

/**
 * Derives a view of the same kind and settings that moves as few keys as the algorithm allows.
 * `Slots`, `KeyRanges`, `Jump` and `Directory` carry their tables over. `HashRing`, `MultiProbe`
 * and `Directory` reuse the points of unchanged nodes, which is much faster than a new ring.
 *
 * @param change may also hold the class's own options, such as `owners`
 * @throws {HashringError} `HASHRING_EPOCH` if the epoch does not increase
 * @example
 * ```ts
 * const grown = nextView(ring, { epoch: 2, nodes: ['cache-1', 'cache-2', 'cache-3', 'cache-4'] });
 * ```
 */
export function nextView<V extends View>(
  view: V,
  change: Change & Partial<Omit<V, keyof ViewOptions>>,
): V {
  return changedView(view, change, { [POINT_SOURCE]: derivedFrom(view) });
}

/** {@link nextView} with `hints` for the constructor. A view without points needs none. */
export function changedView<V extends View>(
  view: V,
  change: Change & Partial<Omit<V, keyof ViewOptions>>,
  hints?: object,
): V {
  const { epoch } = argument('nextView: the view', view, VIEW);
  const nodes = argument('nextView: nodes', change?.nodes ?? view.nodes, NODES);
  const inherited = view.carryOver?.(readNodes('nextView', nodes));
  const Placement = view.constructor as new (options: ViewOptions) => V;
  const later = new Placement({ ...view, ...hints, ...inherited, ...change });
  if (later.epoch > epoch) return later;
  const message = `nextView: the epoch must be above ${epoch}, got ${later.epoch}`;
  throw new HashringError('HASHRING_EPOCH', message);
}

/**
 * Returns the view with the greater epoch. Use it to choose between the local view and a received
 * one.
 * @throws {HashringError} `HASHRING_EPOCH` if two different views have the same epoch, so that
 *   neither can be preferred
 */
export function newerView<V extends View>(mine: V, received: V): V {
  argument('newerView: the first view', mine, VIEW);
  argument('newerView: the second view', received, VIEW);
  if (mine.epoch !== received.epoch) return mine.epoch > received.epoch ? mine : received;
  if (canonicalJson(mine) === canonicalJson(received)) return mine;
  const message = `two different views have the epoch ${mine.epoch}; raise it with each change`;
  throw new HashringError('HASHRING_EPOCH', message);
}

/** Serializes a view's options canonically, independent of their order. */
export function canonicalJson(view: object): string {
  return JSON.stringify(view, [...Object.keys(view), 'id', 'weight', 'zone'].sort());
}

/**
 * Finds a node that has the data of `key` after a membership change, before the data has moved. The
 * new owner may lack it: a new node is empty, and with zones the new owner may be in the old
 * owner's zone, where no other node had a replica.
 * @param copies the replication factor: how many nodes of the preference list held each key
 * @returns the owner in `after` if it held a replica in `before`, otherwise the first remaining
 *   node that did; undefined if all replicas are gone
 */
export function holderOf(before: View, after: View, key: Key, copies: number): Owner | undefined {
  const held = preferenceList(before, key, copies);
  const owner = argument('holderOf: the view after', after, VIEW).ownerOf(key);
  if (held.includes(owner.node)) return owner;
  const node = held.find((id) => after.nodes.some((other) => other.id === id));
  return node === undefined ? undefined : { node, epoch: after.epoch };
}

const VIEWS = /* @__PURE__ */ validator<readonly View[]>(
  'an array of views, the newest last',
  (value) =>
    Array.isArray(value) &&
    value.length > 0 &&
    value.every((view, i) => VIEW.accepts(view) && !(i > 0 && view.epoch <= value[i - 1].epoch)),
);

/**
 * Returns the current owner of `key`, with the epoch since which it has owned the key without
 * interruption. Data that the owner kept from an earlier epoch may be stale, because another node
 * accepted writes meanwhile, and must not be served. Store the epoch with each value, keep the last
 * few views, and serve no value older than the returned epoch. Alternatively, empty a node before
 * it rejoins.
 *
 * @param views consecutive views up to the current one, the newest last
 */
export function ownerSince(views: readonly View[], key: Key): Owner {
  const owners = argument('ownerSince: the views', views, VIEWS).map((view) => view.ownerOf(key));
  const { node } = owners.at(-1)!;
  const lost = owners.findLastIndex((owner) => owner.node !== node);
  return owners[lost + 1]!;
}
