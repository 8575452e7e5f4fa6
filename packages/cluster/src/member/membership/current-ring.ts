/**
 * `cluster.ring()`: the rules of `@ds/raft/ring`, for a roster that consists of the cluster's voters
 * and a stored list of down members. Its epoch is the log index of the later change of the two.
 *
 * Such epochs are not consecutive, so a cache or a limiter cannot tell from them whether it has missed
 * a ring. This file therefore follows every applied change, and passes the earlier rosters along.
 */
import type { Clock } from '@ds/clock';
import { MAX_VIEW_HISTORY } from '@ds/internal';
import type { RaftClient, RaftNode } from '@ds/raft';
import type { CoordinationMachine } from '@ds/raft/coordination';
import { encodeCommand } from '@ds/raft/coordination';
import { CurrentRing, type Roster } from '@ds/raft/internal';
import { DOWN_MEMBERS_KEY, decodeValue, encodeValue } from '../keys/value-format.ts';

export type { CurrentRing };

/** The ring of each member whose `ring` was called, for the thread that publishes it. */
export const currentRings: WeakMap<object, CurrentRing> = new WeakMap();

export interface MemberRingOptions {
  readonly node: Pick<RaftNode, 'readIndex' | 'status' | 'propose' | 'self'>;
  readonly client: Pick<RaftClient, 'propose'>;
  readonly machine: CoordinationMachine;
  readonly clock: Clock;
}

export function followRing(options: MemberRingOptions): CurrentRing {
  const { node, machine, clock } = options;
  const rosters = new RosterFollower(options);
  return new CurrentRing({
    node,
    clock,
    readRoster: (signal) => rosters.read(signal),
    writeDown: (down, signal) => node.propose(putDown(machine, down), { signal }),
  });
}

const MAX_UNREAD_CHANGES = 100;

/** A new value of one of the two lists, with the index of its entry. */
type Change = Pick<Roster, 'epoch'> & Partial<Pick<Roster, 'nodes' | 'down'>>;

/** Its subscriptions last as long as the state machine. */
class RosterFollower {
  readonly #options: MemberRingOptions;
  /** The latest rosters, oldest first. Empty while the roster must be loaded from the state. */
  #history: readonly Roster[] = [];
  /** Applied since the last `read`. The two sources report a batch one after the other. */
  #changes: Change[] = [];
  /** An epoch that other members may not have for the same roster. */
  #doubtfulEpoch: number | undefined;
  #isRenumbering = false;

  constructor(options: MemberRingOptions) {
    this.#options = options;
    const { machine } = options;
    machine.watchConfiguration((epoch, { voters }) => this.#note({ epoch, nodes: voters }));
    machine.watch((event) => {
      // The watch also matches longer keys.
      if (event.type !== 'reset' && event.key.length > DOWN_MEMBERS_KEY.length) return;
      if (event.type !== 'put') this.#history = [];
      else this.#note({ epoch: event.record.version, down: decodeDown(event.record.value) });
    }, DOWN_MEMBERS_KEY);
  }

  read(signal: AbortSignal): Roster | undefined {
    if (this.#history.length === 0) this.#load();
    for (const change of this.#changes.splice(0).sort((a, b) => a.epoch - b.epoch)) {
      const last = this.#history.at(-1);
      // The loaded roster includes the older changes.
      if (last === undefined || change.epoch < last.epoch) continue;
      // One entry may write the list twice.
      const earlier = this.#history.filter(({ epoch }) => epoch < change.epoch);
      this.#history = [...earlier, { ...last, ...change }].slice(-MAX_VIEW_HISTORY);
    }
    const roster = this.#history.at(-1);
    if (roster === undefined) return undefined;
    if (roster.epoch === this.#doubtfulEpoch) this.#renumber(signal);
    return { ...roster, earlier: this.#history.slice(0, -1) };
  }

  #note(change: Change): void {
    // Bounds the memory while no read succeeds.
    if (this.#changes.length >= MAX_UNREAD_CHANGES) this.#history = [];
    if (this.#history.length > 0) this.#changes.push(change);
  }

  #load(): void {
    const { node, machine } = this.#options;
    const { configuration, configurationIndex, snapshotIndex } = node.status();
    this.#changes = [];
    // An uncommitted change may be rolled back, and the list must be at least as recent.
    if (configurationIndex > machine.appliedIndex) return;
    const record = machine.lookup(DOWN_MEMBERS_KEY);
    const epoch = Math.max(configurationIndex, record?.version ?? 0);
    const down = record === undefined ? [] : decodeDown(record.value);
    this.#history = [{ epoch, nodes: configuration.voters, down }];
    if (configurationIndex <= snapshotIndex) this.#doubtfulEpoch = configurationIndex;
  }

  /**
   * A member that starts from a compacted log has lost the index of its configuration, and uses that of
   * its own snapshot. Its ring is right, but owners refuse requests under an epoch that they never see.
   * Writing the list again, unchanged, gives all members one epoch, whatever their release.
   */
  #renumber(signal: AbortSignal): void {
    if (this.#isRenumbering) return;
    const { client, machine } = this.#options;
    const record = machine.lookup(DOWN_MEMBERS_KEY);
    const command = putDown(machine, record === undefined ? [] : decodeDown(record.value));
    this.#isRenumbering = true;
    // After a failure the epoch is still in doubt, and the next read tries again.
    void Promise.allSettled([client.propose(command, { signal })]).then(() => {
      this.#isRenumbering = false;
    });
  }
}

/** Any client with a token can overwrite the key with an arbitrary value. */
function decodeDown(value: Uint8Array): readonly unknown[] {
  const down = decodeValue(value);
  return Array.isArray(down) ? down : [];
}

/** The command has no effect if the list changes before it is applied. */
function putDown(machine: CoordinationMachine, down: readonly unknown[]): Uint8Array {
  const ifVersion = machine.lookup(DOWN_MEMBERS_KEY)?.version ?? 0;
  return encodeCommand({ kind: 'put', key: DOWN_MEMBERS_KEY, value: encodeValue(down), ifVersion });
}
