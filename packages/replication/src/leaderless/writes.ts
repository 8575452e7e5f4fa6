/**
 * Routes puts and deletes. A key's "home replicas" are the nodes that store it. Each step has a
 * method of its name.
 *
 * 1. Wait until enough replicas are reachable and, on a home replica, until the writes in progress
 *    and the unsynced changes are within their limits. A failure up to here has no effect.
 * 2. On a home replica: refresh the key's state from the other replicas if the write depends on it.
 *    Then coordinate the write: give it its dot (writer id and timestamp), and replicate it
 *    (`write-quorum.ts`).
 * 3. On any other node, or if the disk is full or stalled: forward the write to a home replica,
 *    which never forwards it again.
 * 4. If no home replica is reachable: store the write as a hint, which satisfies only `ack: 'one'`.
 *
 * Invariant: a write gets at most one dot. It is routed again only if it certainly was not
 * executed. Any failure after it may have been executed is `KV_UNCERTAIN`.
 */
import { KvError } from '@ds/kv';
import { decodeState, EMPTY, encodeState, type KeyState } from '../conflicts/key-state.ts';
import { formatVersion } from '../conflicts/version.ts';
import { overloaded } from '../log/backpressure.ts';
import type { Call } from './call.ts';
import type { HintedHandoff } from './hinted-handoff.ts';
import type { Argument, Result } from './messages.ts';
import { exceedsLimits, type Mutation, mutate, uncertain } from './mutation.ts';
import type { LocalNode } from './node.ts';
import { NotExecuted, type Peers } from './peers.ts';
import type { Reads } from './reads-and-repair.ts';
import { DATA } from './replica.ts';
import { isBloated, stableWriter } from './version-vectors.ts';
import { satisfies, WriteQuorum } from './write-quorum.ts';

/** What other replicas hold of the key. */
interface Refreshed {
  readonly state: KeyState;
  /** Whether every home replica contributed. */
  readonly isComplete: boolean;
}

const NOT_REFRESHED: Refreshed = { state: EMPTY, isComplete: false };

/**
 * The most bytes of writes that this node coordinates concurrently at one ack level. Limiting only
 * its own unsynced changes would not do: with a fast disk, it would keep issuing writes that its
 * peers cannot sync in time. The limit is below the size of the transports' send queues, because a
 * request that a full queue rejects is not resent until the next retry.
 */
const WINDOW_BYTES = 2 * 2 ** 20;

export class Writes {
  readonly #node: LocalNode;
  readonly #peers: Peers;
  readonly #reads: Reads;
  readonly #hints: HintedHandoff;
  /** Each level has its own window, since a fault may block only the stronger ones. */
  readonly #admittedBytes = { one: 0, quorum: 0, all: 0 };

  constructor(node: LocalNode, peers: Peers, reads: Reads, hints: HintedHandoff) {
    this.#node = node;
    this.#peers = peers;
    this.#reads = reads;
    this.#hints = hints;
  }

  /** Resolves with the write's version. */
  async write(mutation: Mutation, call: Call, isForwarded: boolean): Promise<string> {
    const node = this.#node;
    for (;;) {
      if (node.replica.failure || !this.#isPossible(mutation)) await this.#wait(mutation, call);
      if (!node.usable) continue;
      if (this.#isVoid(mutation)) return formatVersion(mutation.key, EMPTY);
      // The caller's own clock is right, so another home replica must take the write.
      if (isForwarded && node.time.isAhead()) {
        throw new KvError(
          'KV_UNAVAILABLE',
          "this node's clock is ahead of the cluster; correct it",
        );
      }
      const coordinates = this.#canCoordinate(mutation);
      if (isForwarded && !coordinates) throw this.#refusal(mutation);
      const isStalledHome = node.replica.isStalled && node.isHome(mutation.key);
      if ((coordinates || isStalledHome) && this.#mustQueue(mutation)) {
        await this.#awaitBacklog(mutation, call);
        continue;
      }
      if (coordinates) {
        const { incarnation, placement } = node;
        this.#admittedBytes[mutation.ack] += bytesOf(mutation);
        try {
          const refreshing = this.#refresh(mutation, call);
          const refreshed = refreshing === undefined ? NOT_REFRESHED : await refreshing;
          if (incarnation !== node.incarnation || !this.#canCoordinate(mutation)) continue;
          const isComplete = refreshed.isComplete && placement === node.placement;
          return await this.#coordinate(mutation, { state: refreshed.state, isComplete }, call);
        } finally {
          this.#release(mutation);
        }
      }
      const version = await (isStalledHome
        ? this.#bypassStall(mutation, call)
        : this.#delegate(mutation, call));
      if (version !== undefined) return version;
      await call.until((retry) => retry && call.remainingMs > 0);
    }
  }

  #wait(mutation: Mutation, call: Call): Promise<void> {
    return call.until(() => this.#isPossible(mutation));
  }

  #mustQueue({ ack }: Mutation): boolean {
    const { replica } = this.#node;
    return this.#admittedBytes[ack] >= WINDOW_BYTES || (replica.isBacklogged && !replica.isStalled);
  }

  #release(mutation: Mutation): void {
    const wasQueueing = this.#mustQueue(mutation);
    this.#admittedBytes[mutation.ack] -= bytesOf(mutation);
    if (wasQueueing && !this.#mustQueue(mutation)) this.#node.changed();
  }

  /**
   * Waits until the node has room for the write. Gives up with `KV_UNAVAILABLE` after half of the
   * timeout, because a write that is issued later might time out with an unknown outcome.
   */
  #awaitBacklog(mutation: Mutation, call: Call): Promise<void> {
    const { replica, settings } = this.#node;
    return call.until(() => {
      if (!this.#mustQueue(mutation)) return true;
      if (call.remainingMs >= settings.timeoutMs / 2) return false;
      throw overloaded(
        settings.self,
        Math.max(replica.backlogBytes, this.#admittedBytes[mutation.ack]),
      );
    });
  }

  #isPossible({ key, ack }: Mutation): boolean {
    const node = this.#node;
    if (!node.usable) return false;
    return (
      ack === 'one' || satisfies(node, ack, node.homesOf(key), (id) => this.#peers.isReady(id))
    );
  }

  /** A delete that supersedes nothing. */
  #isVoid({ value, context }: Mutation): boolean {
    const isCausal = this.#node.resolution.kind !== 'last-wins';
    return isCausal && value === undefined && context.vector.length === 0;
  }

  #canCoordinate({ key, value }: Mutation): boolean {
    const node = this.#node;
    if (node.replica.isStalled) return false;
    return node.usable && node.isHome(key) && (value === undefined || !node.replica.space.isFull);
  }

  #refusal({ key }: Mutation): KvError {
    const { replica, settings } = this.#node;
    if (replica.isStalled) return overloaded(settings.self, replica.backlogBytes);
    if (this.#node.isHome(key)) return replica.space.refusal();
    return new KvError('KV_UNAVAILABLE', 'the key has moved; retry');
  }

  /** Undefined if the local state suffices, which saves a round trip. */
  #refresh({ key, value, context, ack }: Mutation, call: Call): Promise<Refreshed> | undefined {
    const { resolution, replica, settings } = this.#node;
    const fromQuorum = (): Promise<Refreshed> =>
      this.#reads.getBeforeWrite(key, call).then((state) => ({ state, isComplete: false }));
    // The timestamp must exceed those of all completed writes, whatever the clocks say.
    if (resolution.kind === 'last-wins') return ack === 'one' ? undefined : fromQuorum();
    const stored = replica.get(DATA, key);
    const known = stored ? resolution.join(decodeState(stored), context) : context;
    // Folding siblings must know of completed deletes, or it would bring their values back.
    const folds = resolution.kind === 'merge' && value && exceedsLimits(known, value, settings);
    if (folds) return fromQuorum();
    if (!isBloated(known, this.#node.placement.maxReplicas) || !this.#mayUseStableWriter())
      return undefined;
    return this.#reads
      .getFromAll(key, call)
      .then((state) => (state ? { state, isComplete: true } : NOT_REFRESHED));
  }

  /**
   * Whether this node may use the writer id that survives restarts. That requires that reading all
   * replicas reveals all its earlier writes. After a full disk has rolled writes back, or while
   * keys move between nodes, such a write may be in flight and on no replica yet.
   */
  #mayUseStableWriter(): boolean {
    return !this.#node.hasRolledBack && this.#node.membership.views.length === 1;
  }

  async #coordinate(mutation: Mutation, refreshed: Refreshed, call: Call): Promise<string> {
    const node = this.#node;
    const { key } = mutation;
    node.rewindTime();
    const writer =
      refreshed.isComplete && this.#mayUseStableWriter()
        ? stableWriter(node.settings.self, node.membership.views[0]!.epoch)
        : node.writer;
    const before = node.replica.get(DATA, key);
    const state = node.resolution.join(before ? decodeState(before) : EMPTY, refreshed.state);
    const { bytes, version } = mutate(node, state, mutation, writer);
    const synced = node.store(key, before, bytes);
    const quorum = new WriteQuorum(node, this.#peers, this.#hints, mutation, bytes, call);
    try {
      await quorum.replicate(synced);
      return version;
    } catch (cause) {
      throw uncertain(key, cause);
    } finally {
      quorum.release();
    }
  }

  /** Delegates within the window, and like `#awaitBacklog` gives up after half of the timeout. */
  async #bypassStall(mutation: Mutation, call: Call): Promise<string | undefined> {
    const { replica, settings } = this.#node;
    this.#admittedBytes[mutation.ack] += bytesOf(mutation);
    try {
      const version = await this.#delegate(mutation, call);
      if (version !== undefined || call.remainingMs >= settings.timeoutMs / 2) return version;
      throw overloaded(settings.self, replica.backlogBytes);
    } finally {
      this.#release(mutation);
    }
  }

  /** Tries the home replicas in turn, the one heard last first. Undefined if none executed it. */
  async #delegate(mutation: Mutation, call: Call): Promise<string | undefined> {
    const node = this.#node;
    const peers = this.#peers;
    const { key, ack } = mutation;
    const homes = node
      .homesOf(key)
      .all.filter((id) => id !== node.settings.self)
      .filter((id) => (ack === 'one' ? peers.isReachable(id) : peers.isReady(id)))
      .sort((a, b) => peers.heardAt(b) - peers.heardAt(a));
    let refusal: KvError | undefined;
    let refusals = 0;
    for (const home of homes) {
      const outcome = await this.#forward(home, mutation, call);
      if (typeof outcome === 'string') return outcome;
      if (call.remainingMs === 0) return undefined;
      refusal = outcome ?? refusal;
      if (outcome !== undefined) refusals += 1;
    }
    if (node.isHome(key)) {
      if (refusals === homes.length && !this.#canCoordinate(mutation))
        throw this.#refusal(mutation);
      return undefined;
    }
    call.lastRefusal = refusal;
    return homes.length === 0 && ack === 'one' && node.isMember ? this.#hint(mutation) : undefined;
  }

  /**
   * Forwards the write to one of its replicas, and resolves with the write's version. If the
   * replica did not execute it, resolves with the replica's error, or with undefined if there is
   * none.
   */
  async #forward(
    home: string,
    mutation: Mutation,
    call: Call,
  ): Promise<string | KvError | undefined> {
    const { key, value, context, ack } = mutation;
    const replaced = context.vector.length === 0 ? null : encodeState(context);
    const timeoutMs = Math.max(1, call.remainingMs);
    const write: Argument<'write'> = [
      key,
      value ?? null,
      replaced,
      ack,
      Math.ceil(timeoutMs * 0.9),
    ];
    let outcome: { result?: Result<'write'>; error?: unknown } | undefined;
    void this.#peers
      .call(home, 'write', write, timeoutMs)
      .catch((error) => ({ error }))
      .then((settled) => {
        outcome = settled;
        call.wake();
      });
    await call.until(() => !!outcome).catch((cause) => Promise.reject(uncertain(key, cause)));
    const { result, error } = outcome!;
    if (error instanceof NotExecuted) return undefined;
    if (result === undefined) throw uncertain(key, error);
    const [code, text] = result;
    if (code === '') return text;
    const failure = new KvError(code as KvError['code'], `${home}: ${text}`, { key });
    if (code === 'KV_UNAVAILABLE') return failure;
    throw failure;
  }

  /** The sloppy quorum: hints alone hold the write. Undefined if there is no room for them. */
  async #hint(mutation: Mutation): Promise<string | undefined> {
    const node = this.#node;
    const { key } = mutation;
    const homes = node.homesOf(key).all;
    // This node is no replica of the key, so it cannot know its own earlier writes of it. The write
    // therefore gets a new random writer id.
    const state = this.#hints.get(homes[0]!, key);
    const { bytes, version } = mutate(node, state, mutation, node.randomId());
    if (!homes.map((id) => this.#hints.add(id, key, bytes)).includes(true)) return undefined;
    await node.replica.flushed().catch((cause) => Promise.reject(uncertain(key, cause)));
    return version;
  }
}

function bytesOf({ key, value }: Mutation): number {
  return key.length + (value?.length ?? 0);
}
