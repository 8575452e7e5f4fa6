/**
 * Lets the HTTP client follow membership changes by polling `/status`. The given endpoints may be
 * proxies, so they are always kept, ahead of the discovered ones.
 *
 * Invariant: a discovered endpoint is used only after it has reported the followed cluster, which
 * is checked again after every poll, disconnection and connection failure.
 * Cost: one request per second, and one more while a discovered endpoint is in use.
 */
import type { Failover } from '@ds/raft/internal';
import { isDirectory, type MemberDirectory, mayDial } from '../formats/member-directory.ts';
import { ConnectionError, Connections, type ConnectionsOptions } from './http-connection.ts';

const POLL_INTERVAL_MS = 1_000;

interface Report extends MemberDirectory {
  /** False for a removed or partitioned node, whose membership may be outdated. */
  readonly isCurrent: boolean;
}

export class EndpointDiscovery {
  readonly #given: readonly string[];
  readonly #failover: Failover;
  /** Separate pools, because a call waits for a check but nothing waits for a poll. */
  readonly #polls: Connections;
  readonly #checks: Connections;
  readonly #verified = new Map<string, Promise<boolean>>();
  readonly #timer: NodeJS.Timeout;
  #urls = new Map<string, string>();
  #cluster: number | undefined;
  #index = -1;
  #isPolling = false;
  #isClosed = false;

  constructor(given: readonly string[], failover: Failover, options: ConnectionsOptions) {
    this.#given = given;
    this.#failover = failover;
    this.#polls = new Connections({ ...options, isBackground: true });
    // Another process may take over the address of a node that has disconnected.
    const verified = this.#verified;
    this.#checks = new Connections({ ...options, onDisconnect: () => verified.clear() });
    this.#timer = EndpointDiscovery.#schedule(new WeakRef(this));
  }

  /** The timer keeps neither the process nor an abandoned client alive. */
  static #schedule(reference: WeakRef<EndpointDiscovery>): NodeJS.Timeout {
    const timer = setInterval(() => {
      const discovery = reference.deref();
      if (discovery === undefined) clearInterval(timer);
      else void discovery.#poll();
    }, POLL_INTERVAL_MS);
    return timer.unref();
  }

  /** @throws {ConnectionError} unless `endpoint` was given or belongs to the followed cluster. */
  async verify(endpoint: string): Promise<void> {
    const check = this.#verified.getOrInsertComputed(endpoint, () =>
      this.#ask(this.#checks, endpoint).then(
        (report) => report !== undefined && report.cluster === this.#cluster,
      ),
    );
    if (await check) return;
    this.distrust(endpoint);
    const text = `the discovered node ${endpoint} is unreachable or belongs to another cluster`;
    throw new ConnectionError(text, { notSent: true, cause: undefined });
  }

  isGiven(endpoint: string): boolean {
    return this.#given.includes(endpoint);
  }

  /** Makes the next request to `endpoint` wait for a new check. */
  distrust(endpoint: string): void {
    this.#verified.delete(endpoint);
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
    this.#polls.close();
    this.#checks.close();
  }

  async #poll(): Promise<void> {
    this.#verified.clear();
    if (this.#isPolling) return;
    this.#isPolling = true;
    for (const endpoint of new Set([this.#failover.server, ...this.#failover.servers])) {
      const report = await this.#ask(this.#polls, endpoint);
      if (this.#isClosed) return;
      if (report !== undefined && this.#adopt(endpoint, report) && report.isCurrent) break;
    }
    this.#isPolling = false;
  }

  #adopt(source: string, { cluster, index, members }: Report): boolean {
    if (cluster === 0) return false;
    if (cluster !== this.#cluster) {
      // Only the given endpoint that calls go to decides which cluster is followed.
      const isInUse = this.#cluster === undefined || source === this.#failover.server;
      if (!this.isGiven(source) || !isInUse) return false;
      this.#cluster = cluster;
      this.#urls.clear();
      this.#verified.clear();
    } else if (index < this.#index) return false;
    this.#index = index;
    const urls = new Map<string, string>();
    for (const [id, url] of members) {
      const known = mayDial(url, this.#given, 'http') ? new URL(url).origin : this.#urls.get(id);
      if (known !== undefined) urls.set(id, known);
    }
    this.#urls = urls;
    this.#failover.setServers([...new Set([...this.#given, ...urls.values()])]);
    return true;
  }

  /** `undefined` if the node is unreachable or reports no directory; calls report such failures. */
  async #ask(connections: Connections, endpoint: string): Promise<Report | undefined> {
    try {
      const { body } = await connections.send(endpoint, { method: 'GET', path: '/status' });
      const { directory, isMember, leader } = JSON.parse(body.toString('utf8'));
      if (!isDirectory(directory)) return undefined;
      return { ...directory, isCurrent: isMember === true && leader !== null };
    } catch {
      return undefined;
    }
  }
}
