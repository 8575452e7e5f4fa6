/**
 * Removes key states from a replica, in the three cases other than tombstone collection:
 *
 * - After a view change, the replica hands over the keys that now belong to other replicas.
 * - A disk that missed a round of collection may hold values that were deleted, and whose
 *   tombstones no longer exist.
 * - The operator moves the node to another installation.
 *
 * Invariant: a write is removed only if other replicas hold it or have overwritten it, or else in
 * the same commit that "sets it aside", which adds it to `lostWrites()`. Every step is idempotent,
 * and starts again after a crash.
 */
import { compareBytes } from '@ds/storage/internal';
import {
  compareDots,
  decodeState,
  EMPTY,
  encodeState,
  type KeyState,
  latestStamp,
  type Sibling,
  valuesOf,
} from '../conflicts/key-state.ts';
import { Call } from './call.ts';
import { hintedKey } from './hinted-handoff.ts';
import { partitionOf } from './membership.ts';
import { DIGEST_BYTES, digestOf } from './merkle-tree.ts';
import { APPLIED } from './messages.ts';
import type { LocalNode } from './node.ts';
import type { Peers } from './peers.ts';
import type { Reads } from './reads-and-repair.ts';
import { DATA, HINT, INDEX, SET_ASIDE } from './replica.ts';
import type { ViewChanges } from './view-changes.ts';

/** A write that a leaderless node has set aside. */
export interface LeaderlessLostWrite {
  /** The key that was written. */
  readonly key: Uint8Array;
  /** The value; undefined for a delete. */
  readonly value: Uint8Array | undefined;
}

/** A key state in the data or among the hints. */
interface Held {
  readonly table: typeof DATA | typeof HINT;
  /** Its key in that table. */
  readonly id: Uint8Array;
  readonly key: Uint8Array;
  readonly bytes: Uint8Array;
}

const KEYS_IN_FLIGHT = 64;

export class SetAside {
  readonly #node: LocalNode;
  readonly #peers: Peers;
  readonly #reads: Reads;
  readonly #views: ViewChanges;

  constructor(node: LocalNode, peers: Peers, reads: Reads, views: ViewChanges) {
    this.#node = node;
    this.#peers = peers;
    this.#reads = reads;
    this.#views = views;
  }

  async *list(signal: AbortSignal | undefined): AsyncIterable<LeaderlessLostWrite> {
    const { replica, closing } = this.#node;
    closing.signal.throwIfAborted();
    for await (const pairs of replica.pages(SET_ASIDE, closing.signal)) {
      for (const [id, bytes] of pairs) {
        const values = valuesOf(decodeState(bytes));
        for (const value of values.length === 0 ? [undefined] : values) {
          signal?.throwIfAborted();
          const key = new Uint8Array(id.subarray(0, -DIGEST_BYTES));
          yield { key, value: value && new Uint8Array(value) };
        }
      }
    }
  }

  async clear(): Promise<void> {
    const { replica, closing } = this.#node;
    closing.signal.throwIfAborted();
    for await (const pairs of replica.pages(SET_ASIDE, closing.signal)) {
      for (const [id] of pairs)
        void replica.set(SET_ASIDE, id, replica.get(SET_ASIDE, id), undefined);
      await replica.flushed();
    }
    replica.metadata.loss = '';
    await replica.save();
  }

  /** Sets all data aside, and makes the node an empty one that waits for its new installation. */
  async leaveInstallation(): Promise<void> {
    await this.#node.drain();
    await this.#forEach(
      () => true,
      async (held) => this.#replace(held, undefined, decodeState(held.bytes)),
    );
    this.#peers.endSessions();
    this.#node.leaveInstallation();
  }

  /** Gives up the keys that have moved to other replicas, and a removed node's hints. */
  async handOverStrayKeys(): Promise<void> {
    const node = this.#node;
    const { placement, incarnation, isMember, replica } = node;
    const isCurrent = (): boolean =>
      placement === node.placement && incarnation === node.incarnation;
    await this.#forEach(
      (table, key) => (table === DATA ? !node.isHome(key) : !isMember),
      async (held) => {
        if (!isCurrent()) throw new Error('the view changed during a handover');
        const lost = isMember ? await this.#push(held) : await this.#missingInCluster(held);
        if (isCurrent()) await this.#replace(held, undefined, lost);
      },
    );
    if (!isCurrent()) return;
    const { metadata } = replica;
    metadata.cleaned = placement.id;
    metadata.peers = metadata.peers.filter(([id]) => placement.nodes.includes(id));
    await replica.save();
  }

  /**
   * Removes deleted values from a disk that missed a round of tombstone collection, by comparing
   * each key with the replicas that have more recent data. If a partition has no such replica, as
   * after a restore of all nodes, this disk is the best copy, and keeps those keys.
   */
  async dropCollectedValues(): Promise<void> {
    const node = this.#node;
    const { placement } = node;
    const { collected } = node.membership;
    const witnesses = await this.#findWitnesses();
    if (witnesses === undefined) return;
    await this.#forEach(
      (_, key) => witnesses[partitionOf(key)]!.length > 0,
      async (held) => {
        const asked = witnesses[partitionOf(held.key)]!.map((id) => this.#peers.read(id, held.key));
        const theirs = (await Promise.all(asked))
          .map(({ result }) => (result === null ? EMPTY : decodeState(result)))
          .reduce((a, b) => node.resolution.join(a, b));
        if (placement !== node.placement) throw new Error('the view changed during a check');
        await this.#dropIfCollected(held, theirs, collected);
      },
    );
    node.replica.metadata.fenced = Math.max(node.replica.metadata.fenced, collected);
    await node.replica.save();
    node.changed();
  }

  /**
   * For each partition, the replicas whose data is recent enough to check this outdated disk
   * against. Undefined if the check must wait, because such a replica may be unreachable, or is
   * still checking its own disk.
   */
  async #findWitnesses(): Promise<string[][] | undefined> {
    const node = this.#node;
    const peers = this.#peers;
    const { placement, safety } = node;
    const { fenced, keys, tombstones, hints } = node.replica.metadata;
    if (keys + tombstones + hints === 0) return placement.partitions().map(() => []);
    const progressOf = async (id: string) => (await peers.call(id, 'progress', null)).result;
    const reachable = peers.others().filter((id) => peers.isReachable(id));
    const answers = await Promise.all(reachable.map(progressOf));
    const progress = new Map(reachable.map((id, at) => [id, answers[at]!]));
    const isNewer = (id: string): boolean =>
      progress.has(id) && safety.supersedes(progress.get(id)![0], fenced);
    const isOlder = (id: string): boolean =>
      progress.has(id) ? !isNewer(id) : id === node.settings.self || this.#views.isAbandoned(id);
    const witnesses: string[][] = [];
    for (const { lists } of placement.partitions()) {
      const usable = lists[0]!.filter((id) => isNewer(id) && progress.get(id)![1]);
      if (usable.length === 0 && !lists[0]!.every(isOlder)) return undefined;
      witnesses.push(usable);
    }
    return placement === node.placement ? witnesses : undefined;
  }

  async #dropIfCollected(held: Held, theirs: KeyState, collected: number): Promise<void> {
    const { safety, resolution, time } = this.#node;
    const ours = decodeState(held.bytes);
    const missing = this.#missingIn(theirs, ours);
    if (missing !== undefined && safety.mayBeCollected(latestStamp(ours), collected)) {
      return this.#replace(held, undefined, missing);
    }
    // If the key was written after the restore, only its older siblings can have been deleted.
    const deleted = (missing ?? EMPTY).siblings.filter(({ stamp }) =>
      safety.mayBeCollected(stamp, collected),
    );
    const siblings = ours.siblings.filter((sibling) => !includes(deleted, sibling));
    // Also drop values that the other replicas have overwritten or deleted. That cannot be left to
    // anti-entropy, because they may be about to drop the tombstone that proves it.
    const kept = resolution.join(theirs, { ...ours, siblings });
    if (ours.siblings.every((sibling) => includes(kept.siblings, sibling))) return;
    time.observe(latestStamp(kept));
    const lost = deleted.length > 0 ? { ...ours, siblings: deleted } : undefined;
    await this.#replace(held, kept, lost);
  }

  /**
   * What the state `theirs` is missing from `ours`: the values that it neither holds nor has
   * overwritten. If it misses only a delete, the result is a state without values. If it misses
   * nothing, the result is undefined.
   */
  #missingIn(theirs: KeyState, ours: KeyState): KeyState | undefined {
    const withValues = ({ siblings }: KeyState) => siblings.filter(({ value }) => value);
    const known = withValues(theirs);
    const joined = withValues(this.#node.resolution.join(theirs, ours));
    const siblings = joined.filter((sibling) => !includes(known, sibling));
    const isCovered = siblings.length === 0 && joined.length === known.length;
    return isCovered ? undefined : { vector: ours.vector, siblings };
  }

  /** Stores the state on a write quorum of its home replicas. */
  async #push({ key, bytes }: Held): Promise<undefined> {
    const { safety } = this.#node;
    const homes = this.#node.homesOf(key);
    const stored = new Set<string>();
    const reachable = homes.all.filter((id) => this.#peers.isReachable(id));
    // A failure matters only if the quorum is missed.
    await Promise.allSettled(
      reachable.map(async (id) => {
        if ((await this.#peers.apply(id, [key, bytes])).result >= APPLIED) stored.add(id);
      }),
    );
    if (safety.hasQuorum(homes, 'writeQuorum', (id) => stored.has(id))) return undefined;
    throw new Error(`too few of [${homes.all}] accepted a key that has moved to them`);
  }

  /**
   * On a removed node: returns the part of a local state that a quorum read does not find. The node
   * must not send its state instead, because it takes no part in tombstone collection, and could
   * bring a deleted value back.
   */
  async #missingInCluster({ key, bytes }: Held): Promise<KeyState | undefined> {
    const call = new Call(this.#node, this.#peers, undefined, this.#node.settings.timeoutMs);
    return this.#missingIn(await this.#reads.get(key, false, call), decodeState(bytes));
  }

  /** Replaces a held state by `kept`, and lists `lost`, in one commit. */
  #replace(held: Held, kept: KeyState | undefined, lost: KeyState | undefined): Promise<void> {
    const node = this.#node;
    const { replica } = node;
    const { table, id, key, bytes } = held;
    const current = replica.get(table, id);
    if (current === undefined) return replica.flushed();
    if (compareBytes(current, bytes) !== 0) throw new Error('a key changed while it was checked');
    if (lost !== undefined) {
      const state = encodeState(lost);
      if (replica.space.isFull && valuesOf(lost).length > 0) throw replica.space.refusal();
      const listed = Uint8Array.from([...key, ...digestOf(key, state)]);
      void replica.set(SET_ASIDE, listed, replica.get(SET_ASIDE, listed), state);
    }
    // A writer must know all its earlier dots of a key.
    node.writer = node.randomId();
    return replica.set(table, id, current, kept && encodeState(kept));
  }

  /** Visits the selected states, some at a time. Throws the first failure. */
  async #forEach(
    select: (table: Held['table'], key: Uint8Array) => boolean,
    visit: (held: Held) => Promise<void>,
  ): Promise<void> {
    const node = this.#node;
    const { replica } = node;
    await replica.flushed();
    for (const table of [DATA, HINT] as const) {
      // The index lists the keys without their values.
      for await (const pairs of replica.pages(table === DATA ? INDEX : HINT, node.closing.signal)) {
        const selected = pairs
          .map(([id]) => (table === DATA ? id.slice(2) : id))
          .map((id) => ({ table, id, key: table === DATA ? id : hintedKey(id) }))
          .filter(({ key }) => select(table, key));
        while (selected.length > 0) {
          const leave = node.enter();
          const outcomes = await Promise.allSettled(
            selected.splice(0, KEYS_IN_FLIGHT).map(async (entry) => {
              const bytes = replica.get(table, entry.id);
              if (bytes !== undefined) await visit({ ...entry, bytes });
            }),
          );
          leave();
          for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
        }
      }
    }
  }
}

function includes(siblings: readonly Sibling[], sibling: Sibling): boolean {
  return siblings.some((each) => compareDots(each, sibling) === 0);
}
