/**
 * Finds the servers whose links drop everything while the transport still reports them as up.
 *
 * Trying them in turn would cost one timeout each. So after a timeout the client probes all servers
 * at once, and its next failover skips those that did not answer.
 *
 * Invariant: the servers that answer keep their round-robin order, so one that answers quickly but
 * cannot commit does not starve the others. Cost: nothing until a request times out.
 */

import type { Clock } from '@ds/clock';
import { FailingPeers } from '@ds/internal';
import { type NodeId, TransportError } from '@ds/transport';
import type { Failover } from './failover.ts';

export class SilentServers {
  readonly #probe: (server: NodeId) => Promise<unknown>;
  /** The servers that have closed, or whose latest probe timed out. Each is skipped until it answers. */
  readonly #silent: FailingPeers;
  #pendingProbes = 0;

  /** @param probe sends a request that a server answers without asking another */
  constructor(clock: Clock, probe: (server: NodeId) => Promise<unknown>) {
    // A probe is cheap, and follows only a failed attempt, so none has to wait.
    this.#silent = new FailingPeers(clock, { minAvoidedMs: 0, maxAvoidedMs: 0 });
    this.#probe = probe;
  }

  /** Call it after a failed attempt. Any failure renews what is known, because a link may recover. */
  attemptFailed(failure: unknown, servers: readonly NodeId[]): void {
    if (this.#pendingProbes > 0 || servers.length < 3) return;
    for (const server of servers) {
      if (!isTimeout(failure) && !this.#silent.isFailing(server)) continue;
      this.#pendingProbes += 1;
      const settle = (outcome: unknown): void => {
        this.#pendingProbes -= 1;
        if (isTimeout(outcome)) this.#silent.failed(server);
        else this.#silent.recovered(server);
      };
      this.#probe(server).then(settle, settle);
    }
  }

  /** Call it when `server` has said that it answers no more. */
  closed(server: NodeId): void {
    this.#silent.failed(server);
  }

  /** Call it when `server` has answered, connected or disconnected. */
  forget(server: NodeId): void {
    this.#silent.recovered(server);
  }

  /** Moves `failover` to its next server that is not silent, if there is one. */
  skipSilent(failover: Failover): void {
    if (!this.#silent.isFailing(failover.server)) return;
    if (failover.servers.every((server) => this.#silent.isFailing(server))) return;
    while (this.#silent.isFailing(failover.server)) failover.skip(failover.server);
  }
}

export function isTimeout(failure: unknown): boolean {
  return failure instanceof TransportError && failure.code === 'REQUEST_TIMED_OUT';
}
