/**
 * Replicates one issued write: sends the key's whole state to the other home replicas while the
 * local copy syncs, waits for the level that the caller asked for, and leaves a hint for each
 * replica that missed it. Sending a state again is harmless.
 *
 * During a stream of quorum writes, only the promptest replicas that complete the quorum get each
 * immediately. The others get a few milliseconds of writes together, which saves them most syncs.
 *
 * Invariant: only a sync on a ready home replica counts towards `'quorum'` and `'all'`, in every
 * active view. Hints never do.
 */
import type { Call } from './call.ts';
import type { HintedHandoff } from './hinted-handoff.ts';
import { type Homes, partitionOf } from './membership.ts';
import { APPLIED, REFUSED } from './messages.ts';
import type { Mutation } from './mutation.ts';
import type { LocalNode } from './node.ts';
import type { Peers, Reply } from './peers.ts';

/**
 * The state of a write on one replica. `stored` and `counted` both mean that the replica has synced
 * it, but only `counted` means that the replica was ready, and so counts towards the quorum.
 */
type Progress = 'pending' | 'failed' | 'refused' | 'stored' | 'counted';

/** Whether the replicas for which `has` holds satisfy the level of a write. */
export function satisfies(
  { safety }: LocalNode,
  ack: 'quorum' | 'all',
  homes: Homes,
  has: (id: string) => boolean,
): boolean {
  return safety.hasQuorum(homes, ack === 'all' ? 'replicas' : 'writeQuorum', has);
}

export class WriteQuorum {
  readonly #node: LocalNode;
  readonly #peers: Peers;
  readonly #hints: HintedHandoff;
  readonly #mutation: Mutation;
  readonly #state: Uint8Array;
  readonly #call: Call;
  readonly #partition: number;
  readonly #incarnation: number;
  readonly #progress = new Map<string, Progress>();
  readonly #leave: () => void;
  /** The replies that are awaited, and the caller's own wait. */
  #outstanding = 1;
  #remoteAcks = 0;
  #isDurable = false;

  constructor(
    node: LocalNode,
    peers: Peers,
    hints: HintedHandoff,
    mutation: Mutation,
    state: Uint8Array,
    call: Call,
  ) {
    this.#node = node;
    this.#peers = peers;
    this.#hints = hints;
    this.#leave = node.enter();
    this.#mutation = mutation;
    this.#state = state;
    this.#call = call;
    this.#partition = partitionOf(mutation.key);
    this.#incarnation = node.incarnation;
  }

  /** @param synced resolves when the local copy is durable */
  replicate(synced: Promise<void>): Promise<void> {
    this.#awaitLocal(APPLIED, synced);
    let mayLag = this.#mutation.ack === 'quorum' && this.#peers.allowsLag();
    return this.#call.until((retry) => {
      const homes = this.#node.placement.homes(this.#partition);
      this.#checkProspects(homes, retry);
      this.#send(homes, retry, mayLag && homes.lists.length === 1);
      mayLag = false;
      return this.#isAcknowledged(homes);
    });
  }

  /** The caller must call this once, when it stops waiting. Hints follow the last reply. */
  release(): void {
    if (--this.#outstanding > 0) return;
    try {
      this.#hintMissed();
    } catch (error) {
      this.#node.report(error);
    }
    this.#leave();
  }

  /** Throws if waiting longer is futile. */
  #checkProspects(homes: Homes, retry: boolean): void {
    const node = this.#node;
    if (this.#incarnation !== node.incarnation) {
      throw new Error('the local replica turned out to be outdated');
    }
    if (!retry) return;
    // The members refuse the states of a removed node.
    if (!node.isMember) throw new Error('this node was removed from the view');
    const { ack } = this.#mutation;
    const mayStore = (id: string): boolean => this.#progress.get(id) !== 'refused';
    if (ack === 'one' ? homes.all.some(mayStore) : satisfies(node, ack, homes, mayStore)) return;
    const full = homes.all.filter((id) => !mayStore(id));
    throw new Error(
      `[${full}] refused it, because a disk is full (delete keys or free disk space)`,
    );
  }

  #send(homes: Homes, retry: boolean, mayLag: boolean): void {
    const node = this.#node;
    const { key } = this.#mutation;
    let missing = node.placement.quorums[0]!.writeQuorum;
    for (const id of mayLag ? this.#peers.byPromptness(homes.all) : homes.all) {
      const lags = mayLag && missing <= 0;
      if (mayLag && this.#peers.isReady(id)) missing -= 1;
      const progress = this.#progress.get(id);
      const isDue =
        progress === undefined || (retry && progress !== 'pending' && progress !== 'counted');
      if (!isDue || !this.#peers.isReachable(id)) continue;
      if (id === node.settings.self) {
        this.#awaitLocal(node.apply(key, this.#state), node.replica.flushed());
      } else {
        this.#expect(id);
        this.#peers.queueApply(id, [key, this.#state], (reply) => this.#record(id, reply), lags);
      }
    }
  }

  #awaitLocal(result: number, synced: Promise<void>): void {
    const { ready, settings } = this.#node;
    this.#expect(settings.self);
    synced.then(
      () => this.#record(settings.self, { result, ready }),
      () => this.#record(settings.self, undefined),
    );
  }

  #expect(id: string): void {
    this.#progress.set(id, 'pending');
    this.#outstanding += 1;
  }

  #record(id: string, reply: Reply<number> | undefined): void {
    const { self } = this.#node.settings;
    const { readQuorum, writeQuorum } = this.#node.placement.quorums[0]!;
    if (reply !== undefined && reply.result >= APPLIED) {
      this.#progress.set(id, reply.ready ? 'counted' : 'stored');
      this.#isDurable = true;
      const isPrompt = id !== self && ++this.#remoteAcks < Math.max(readQuorum, writeQuorum);
      if (isPrompt) this.#peers.notePrompt(id);
    } else this.#progress.set(id, reply?.result === REFUSED ? 'refused' : 'failed');
    this.#call.wake();
    this.release();
  }

  #isAcknowledged(homes: Homes): boolean {
    const { ack } = this.#mutation;
    if (ack === 'one') return this.#isDurable;
    return satisfies(this.#node, ack, homes, (id) => this.#progress.get(id) === 'counted');
  }

  #hintMissed(): void {
    const node = this.#node;
    if (this.#incarnation !== node.incarnation || node.closing.signal.aborted) return;
    for (const id of node.placement.homes(this.#partition).all) {
      const progress = this.#progress.get(id);
      if (progress === 'stored' || progress === 'counted' || id === node.settings.self) continue;
      this.#hints.add(id, this.#mutation.key, this.#state);
    }
  }
}
