/** Passes each command that reaches this member to the part that its role calls for. */
import type { Waiters } from '@ds/internal';
import type { ApplyProtocol, LeaderRole } from '../../apply/index.ts';
import { failed, notLeader, overloaded, RaftError } from '../../errors.ts';
import type { ProposeOptions } from '../../interfaces/node.ts';
import { RaftNodeHandle } from '../../node/open-node.ts';
import { isEffect } from '../../state-machine/effect.ts';
import type { Executor } from './executor.ts';

/**
 * How a member takes commands:
 *
 * - `executing`: it leads, runs each command with `execute`, and logs the effect.
 * - `applying`: it leads, and logs each command as it is, for every member's `apply`.
 * - `preparing`: it leads, but its state is not ready yet, so commands wait.
 * - `following`: it rejects commands, and names the leader.
 */
export type Role = LeaderRole | 'following';

export interface CommandRouterParts {
  readonly node: RaftNodeHandle;
  readonly executor: Pick<Executor, 'lead' | 'propose'>;
  readonly apply: Pick<ApplyProtocol, 'propose' | 'refusal'>;
  /** Checked whenever the role has changed. */
  readonly changed: Waiters;
  /** False if commands are any bytes, so that none is taken for an effect. */
  readonly hasEffects: boolean;
}

const MAX_WAITING = 65_536;

export class CommandRouter {
  readonly #parts: CommandRouterParts;
  #role: Role = 'following';

  constructor(parts: CommandRouterParts) {
    this.#parts = parts;
  }

  get role(): Role {
    return this.#role;
  }

  setRole(role: Role): void {
    const { node, executor } = this.#parts;
    this.#role = role;
    executor.lead(role === 'executing' ? node.core.term : 0);
  }

  propose(command: Uint8Array, options: ProposeOptions = {}): Promise<Uint8Array> {
    const { node, executor, apply, hasEffects } = this.#parts;
    if (hasEffects && isEffect(command)) {
      return Promise.reject(new TypeError('a command must be JSON'));
    }
    switch (this.#role) {
      case 'executing':
        return executor.propose(command, options.tag);
      case 'applying':
        return apply.propose(command, options);
      case 'preparing':
        return this.#proposeWhenReady(command, options);
      case 'following': {
        const { isOpen } = RaftNodeHandle.driverOf(node);
        return Promise.reject(isOpen ? notLeader(node.core) : stoppedError(node));
      }
    }
  }

  async #proposeWhenReady(command: Uint8Array, options: ProposeOptions): Promise<Uint8Array> {
    const { node, apply, changed } = this.#parts;
    if (changed.size >= MAX_WAITING) {
      throw overloaded('proposals', node.options.heartbeatIntervalMs);
    }
    await changed.until(() => this.#role !== 'preparing' || apply.refusal !== undefined);

    // The wait ends some microtasks after its condition held, so the member may be preparing again.
    const { refusal } = apply;
    if (this.#role === 'preparing' && refusal) throw refusal;
    return this.propose(command, options);
  }
}

/** The error for the calls of a node that has closed or failed. */
export function stoppedError(node: RaftNodeHandle): RaftError {
  const { failure } = node.status();
  return failure === undefined
    ? new RaftError('RAFT_CLOSED', 'the node was closed')
    : failed(failure);
}
