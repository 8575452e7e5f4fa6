/**
 * Keeps a cluster readable and deletable while its disks are full.
 *
 * The log is ordered, so one committed put that a member cannot store blocks all later reads and
 * deletes there. Growth must therefore be refused before it is appended. The log and the state
 * machine keep reserves for the entries in flight, and a member that has begun to use one tells the
 * others, on a channel of its own. Like etcd's NOSPACE alarm, the leader then admits
 * only deletions, but only while the members with space are no majority, and without an operator.
 *
 * Invariant: these messages affect which proposals are admitted and who leads, never safety.
 */
import type { Clock } from '@ds/clock';
import type { Channel, NodeId } from '@ds/transport';
import { auxiliary } from '@ds/transport/internal';
import { majority } from '../../configuration/quorum.ts';
import type { RaftCore } from '../../core/core.ts';
import type { OperatorAlerts } from '../monitoring/alerts.ts';
import type { ResolvedOptions } from '../options.ts';

export interface LowSpaceOptions {
  readonly options: Pick<ResolvedOptions, 'self' | 'log' | 'machine' | 'transport' | 'channelName'>;
  readonly clock: Clock;
  readonly core: RaftCore;
  readonly alerts: OperatorAlerts;
  /** Whether a write is waiting for space, because no reserve is left. */
  readonly isBlocked: () => boolean;
}

/** A report is repeated every second, and lapses if its sender has stopped. */
const REPORT_TTL_MS = 3_500;
/** The same after a reconnection, because a peer that has restarted with space reports nothing. */
const RECONNECTED_TTL_MS = 1_250;

export class LowSpace {
  readonly #context: LowSpaceOptions;
  readonly #channel: Channel<boolean> | undefined;
  /** When each peer's report of low space lapses. */
  readonly #reports = new Map<NodeId, number>();
  #isReported = false;

  constructor(context: LowSpaceOptions) {
    const { options, clock } = context;
    this.#context = context;
    this.#channel = openChannel(options);
    this.#channel?.onMessage((from, isLow) => {
      if (isLow) this.#reports.set(from, clock.monotonic() + REPORT_TTL_MS);
      else this.#reports.delete(from);
    });
  }

  /** Whether this member's log or state machine is using its reserve. */
  get isLow(): boolean {
    const { options, isBlocked } = this.#context;
    return (
      options.log.isLowOnSpace === true || options.machine.isLowOnSpace === true || isBlocked()
    );
  }

  /** Whether the voters with space are no majority. */
  get isQuorumLow(): boolean {
    if (this.#reports.size === 0 && !this.isLow) return false;
    const { voters } = this.#context.core.configuration;
    return voters.length > 0 && this.#votersWithSpace().length < majority(voters.length);
  }

  /** On a leader that is low on space: the follower that should take over, if one could commit. */
  get successor(): NodeId | undefined {
    const { core } = this.#context;
    if (core.role !== 'leader' || !this.isLow || this.isQuorumLow) return undefined;
    const { peers } = core.status();
    const active = this.#votersWithSpace().filter((id) => peers[id]?.active);
    return active.sort((a, b) => core.matchIndex(b)! - core.matchIndex(a)!)[0];
  }

  /** Reports a change without delay. Cheap if there is none. */
  update(): void {
    if (this.isLow !== this.#isReported) this.#report();
  }

  onPeerConnected(peer: NodeId): void {
    const lapsesAtMs = this.#reports.get(peer);
    if (lapsesAtMs === undefined) return;
    const soonMs = this.#context.clock.monotonic() + RECONNECTED_TTL_MS;
    this.#reports.set(peer, Math.min(lapsesAtMs, soonMs));
  }

  /** Called every second: looks for free space, and renews and expires reports. */
  check(): void {
    const { options, clock } = this.#context;
    if (options.log.isLowOnSpace) options.log.probeSpace?.();
    if (options.machine.isLowOnSpace) options.machine.probeSpace?.();
    for (const [peer, lapsesAtMs] of this.#reports) {
      if (clock.monotonic() > lapsesAtMs) this.#reports.delete(peer);
    }
    if (this.isLow || this.#isReported) this.#report();
  }

  close(): void {
    this.#channel?.close();
  }

  #votersWithSpace(): NodeId[] {
    const { core, options } = this.#context;
    const isLow = (id: NodeId): boolean =>
      id === options.self ? this.isLow : this.#reports.has(id);
    return core.configuration.voters.filter((id) => !isLow(id));
  }

  #report(): void {
    const { core, options, alerts, isBlocked } = this.#context;
    const { isLow } = this;
    this.#isReported = isLow;
    for (const id of core.status().members) if (id !== options.self) this.#channel?.send(id, isLow);
    // A blocked write has an alert of its own.
    const text = 'disk full: this member is using its reserve, which is meant for deletions';
    if (isLow && !isBlocked()) alerts.raise(' reserve', text, { kind: 'disk-full' });
    else alerts.clear(' reserve');
  }
}

/** If the node's channel name leaves no room for the suffix, each member knows only its own disk. */
function openChannel({
  transport,
  channelName,
}: LowSpaceOptions['options']): Channel<boolean> | undefined {
  try {
    return transport.channel(`${channelName}.space`, auxiliary(decodeReport));
  } catch (error) {
    if (error instanceof RangeError || error instanceof TypeError) return undefined;
    throw error;
  }
}

function decodeReport(plain: unknown): boolean {
  if (typeof plain !== 'boolean') throw new TypeError('malformed report of disk space');
  return plain;
}
