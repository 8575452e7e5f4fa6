/**
 * Runs operators' membership changes on the leader, with two guards that `changeMembers` lacks.
 *
 * Invariants: a node that is not connected is never added, so a mistyped name has no effect. The
 * latest request for a node wins: earlier conflicting requests are cancelled, with their remaining
 * steps.
 */
import type { Clock } from '@ds/clock';
import {
  callable,
  checkOptions,
  eitherSignal,
  type Fields,
  object,
  orAborted,
  positive,
  required,
} from '@ds/internal';
import { type NodeId, type Transport, TransportError } from '@ds/transport';
import type { Configuration, MemberChange } from '../configuration/configuration.ts';
import { RaftError } from '../errors.ts';
import type { RaftNode, WaitOptions } from '../interfaces/node.ts';
import { checkedChanges } from '../node/validate.ts';
import { clock, transport, WAIT } from '../validators.ts';

/** Options of `MemberChanger`. */
export interface MemberChangerOptions {
  readonly node: Pick<RaftNode, 'changeMembers' | 'status' | 'onChange'>;
  readonly transport: Transport;
  readonly clock: Clock;
  /** How long a change waits for a new node to connect. @default until the signal aborts */
  readonly connectTimeoutMs?: number | undefined;
  /** Creates the error of a superseded request. @default a `RaftError`, `RAFT_UNSAFE_CHANGE` */
  readonly supersededError?: ((message: string) => Error) | undefined;
}

interface PendingChange {
  readonly changes: readonly MemberChange[];
  readonly superseded: AbortController;
}

const FIELDS: Fields<MemberChangerOptions> = {
  node: required(
    object<MemberChangerOptions['node']>('a RaftNode', 'changeMembers', 'status', 'onChange'),
  ),
  transport: required(transport),
  clock: required(clock),
  connectTimeoutMs: positive,
  supersededError: callable,
};

/**
 * `changeMembers` with two guards: a new node must connect first, and a later conflicting request
 * for a node cancels the earlier one.
 */
export class MemberChanger {
  readonly #options: MemberChangerOptions;
  readonly #pending = new Set<PendingChange>();

  constructor(options: MemberChangerOptions) {
    checkOptions('MemberChanger', options, FIELDS);
    this.#options = options;
  }

  /**
   * Like `RaftNode.changeMembers`, with the same errors.
   * @throws {TransportError} `REQUEST_UNREACHABLE` after `connectTimeoutMs`; nothing was changed.
   */
  async change(given: readonly MemberChange[], options: WaitOptions = {}): Promise<Configuration> {
    const changes = checkedChanges(given);
    const { signal: caller } = checkOptions('change', options, WAIT);
    caller?.throwIfAborted();
    this.#supersede(changes);
    const pending = { changes, superseded: new AbortController() };
    this.#pending.add(pending);
    const signal = eitherSignal(caller, pending.superseded.signal);
    try {
      for (const { type, id } of changes) {
        if (type !== 'remove') await this.#awaitConnection(id, signal);
      }
      return await this.#options.node.changeMembers(changes, { signal });
    } finally {
      this.#pending.delete(pending);
    }
  }

  /** Cancels earlier requests that conflict with `changes`. */
  #supersede(changes: readonly MemberChange[]): void {
    for (const { changes: earlier, superseded } of this.#pending) {
      for (const { id, type } of changes) {
        if (!earlier.some((other) => other.id === id && other.type !== type)) continue;
        const wanted = type === 'remove' ? 'removed' : `made a ${type}`;
        const text = `superseded by a later request for '${id}' to be ${wanted}`;
        superseded.abort(
          this.#options.supersededError?.(text) ??
            new RaftError('RAFT_UNSAFE_CHANGE', text, {
              ...(type === 'remove' && { refusal: 'no-such-member' }),
            }),
        );
      }
    }
  }

  /** Waits until a prospective member is connected, or until this node no longer leads. */
  async #awaitConnection(id: NodeId, signal: AbortSignal): Promise<void> {
    const { node, transport, clock, connectTimeoutMs } = this.#options;
    const { role, members } = node.status();
    const isConnected = (): boolean => id === transport.self || [...transport.peers()].includes(id);
    if (role !== 'leader' || members.includes(id) || isConnected()) return;

    const cleanups: (() => void)[] = [];
    const connected = new Promise<void>((resolve, reject) => {
      cleanups.push(
        transport.onPeer(({ peer }) => {
          if (peer === id && isConnected()) resolve();
        }),
        node.onChange((status) => {
          if (status.role !== 'leader') resolve();
        }),
      );
      if (connectTimeoutMs === undefined) return;
      const timer = clock.setTimer(connectTimeoutMs, () => {
        const why = transport.problemWith?.(id)?.message ?? `'${id}' is not connected`;
        reject(new TransportError('REQUEST_UNREACHABLE', `nothing was changed: ${why}`));
      });
      cleanups.push(() => timer.cancel());
    });

    try {
      await orAborted(connected, signal);
    } finally {
      for (const cleanup of cleanups) cleanup();
    }
  }
}
