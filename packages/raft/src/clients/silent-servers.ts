/**
 * Finds the servers whose links drop everything while the transport still reports them as up.
 *
 * Trying them in turn would cost one timeout each. So after a timeout the client probes all servers
 * at once, and its next failover skips those that did not answer.
 *
 * Invariant: the servers that answer keep their round-robin order, so one that answers quickly but
 * cannot commit does not starve the others. Cost: nothing until a request times out.
 */

import { type NodeId, TransportError } from '@ds/transport';
import type { Failover } from './failover.ts';

export class SilentServers {
  readonly #probe: (server: NodeId) => Promise<unknown>;
  /** The servers whose latest probe timed out. */
  readonly #silent = new Set<NodeId>();
  #pendingProbes = 0;

  /** @param probe sends a request that a server answers without asking another */
  constructor(probe: (server: NodeId) => Promise<unknown>) {
    this.#probe = probe;
  }

  /** Call it after a failed attempt. Any failure renews what is known, because a link may recover. */
  attemptFailed(failure: unknown, servers: readonly NodeId[]): void {
    if (this.#pendingProbes > 0 || servers.length < 3) return;
    for (const server of servers) {
      if (!isTimeout(failure) && !this.#silent.has(server)) continue;
      this.#pendingProbes += 1;
      const settle = (outcome: unknown): void => {
        this.#pendingProbes -= 1;
        if (isTimeout(outcome)) this.#silent.add(server);
        else this.#silent.delete(server);
      };
      this.#probe(server).then(settle, settle);
    }
  }

  /** Call it when `server` has answered, connected or disconnected. */
  forget(server: NodeId): void {
    if (this.#silent.size > 0) this.#silent.delete(server);
  }

  /** Moves `failover` to its next server that is not silent, if there is one. */
  skipSilent(failover: Failover): void {
    if (this.#silent.size === 0) return;
    if (failover.servers.every((server) => this.#silent.has(server))) return;
    while (this.#silent.has(failover.server)) failover.skip(failover.server);
  }
}

export function isTimeout(failure: unknown): boolean {
  return failure instanceof TransportError && failure.code === 'REQUEST_TIMED_OUT';
}
