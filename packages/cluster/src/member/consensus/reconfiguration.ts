/**
 * One member's side of the membership: whether it belongs to the cluster, and the changes that it
 * runs as the leader. Changes are idempotent, so one with an unknown outcome can be repeated.
 */
import { deadline } from '@ds/clock';
import { eitherSignal } from '@ds/internal';
import { type Configuration, type MemberChange, RaftError } from '@ds/raft';
import { MemberChanger, type MemberChangerOptions } from '@ds/raft/internal';
import type { CoreParts } from './open-core.ts';
import { RemovalDetector } from './removal-detector.ts';

export interface MembershipOptions
  extends Pick<MemberChangerOptions, 'connectTimeoutMs' | 'supersededError'> {
  /** How long a change may take, including the catch-up of a new node. @default no timeout */
  readonly changeTimeoutMs?: number | undefined;
  /** The channel of the {@link RemovalDetector}. @default none, and `wasRemoved` stays false */
  readonly removalChannel?: string | undefined;
}

export class Membership {
  readonly #parts: CoreParts;
  readonly #changeTimeoutMs: number | undefined;
  readonly #changer: MemberChanger;
  readonly #removalDetector: RemovalDetector | undefined;
  readonly #closed = new AbortController();

  constructor(parts: CoreParts, options: MembershipOptions = {}) {
    const { node, transport, clock } = parts;
    const { changeTimeoutMs, removalChannel, ...changerOptions } = options;
    this.#parts = parts;
    this.#changeTimeoutMs = changeTimeoutMs;
    this.#changer = new MemberChanger({ ...changerOptions, node, transport, clock });
    if (removalChannel) this.#removalDetector = new RemovalDetector(parts, removalChannel);
  }

  /** Whether the configuration lists this node, and with the disk that it has now. */
  get isMember(): boolean {
    const { self, members, configuration } = this.#parts.node.status();
    const known = configuration.places[self]?.disk || undefined;
    const { disk = known } = this.#parts;
    return members.includes(self) && (known === undefined || known === disk);
  }

  /** Whether this node was a member and has been removed, so that its process may exit. */
  get wasRemoved(): boolean {
    return this.#removalDetector?.wasRemoved ?? false;
  }

  /**
   * Adds, promotes, demotes or removes members. A new node must connect and catch up before it votes.
   * @throws the errors of `MemberChanger.change`, or `RAFT_UNCERTAIN` after `changeTimeoutMs`
   */
  async change(changes: readonly MemberChange[], caller?: AbortSignal): Promise<Configuration> {
    const timeoutMs = this.#changeTimeoutMs;
    const signal = eitherSignal(caller, this.#closed.signal);
    if (timeoutMs === undefined) return this.#changer.change(changes, { signal });
    using limit = deadline(this.#parts.clock, timeoutMs, signal);
    try {
      return await this.#changer.change(changes, { signal: limit.signal });
    } catch (error) {
      if (signal.aborted || !limit.signal.aborted) throw error;
      const text = `the membership change did not complete within ${timeoutMs} ms; retry it`;
      throw new RaftError('RAFT_UNCERTAIN', text);
    }
  }

  /** Rejects pending and later changes with `reason`. */
  close(reason: Error = new RaftError('RAFT_CLOSED', 'this member is closed')): void {
    this.#closed.abort(reason);
    this.#removalDetector?.close();
  }
}
