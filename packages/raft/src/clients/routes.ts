/**
 * Chooses the server for each call of a client. There are two routes, each a `Failover` of its own:
 *
 * - **Proposals** seek the leader. They follow the members' hints, and a leader that `setLeader` has
 *   named, to which they return after a detour (leader-tracker.ts).
 * - **Queries** can be answered by any member. Until `setLeader` is first called, they take the route of
 *   the proposals. From then on they stay with their server, so that they remain spread over the members.
 *
 * Invariant: a route only chooses the first server to ask. No guarantee depends on it.
 */
import type { Clock } from '@ds/clock';
import type { NodeId } from '@ds/transport';
import type { Failover } from './failover.ts';
import { LeaderTracker } from './leader-tracker.ts';

export interface RoutesOptions {
  readonly servers: readonly NodeId[];
  readonly clock: Clock;
  readonly newRoute: (servers: readonly NodeId[]) => Failover;
  readonly isConnected: (server: NodeId) => boolean;
}

export class Routes {
  /** It also holds the session. Its servers are the given ones, and the leaders that hints have named. */
  readonly proposals: Failover;
  #ownQueries: Failover | undefined;
  readonly #leader: LeaderTracker;
  readonly #options: RoutesOptions;

  constructor(options: RoutesOptions) {
    this.#options = options;
    this.#leader = new LeaderTracker(options.clock);
    this.proposals = options.newRoute(options.servers);
  }

  get queries(): Failover {
    return this.#ownQueries ?? this.proposals;
  }

  setServers(servers: readonly NodeId[]): void {
    this.proposals.setServers(servers);
    this.#ownQueries?.setServers(servers);
  }

  /** Returns undefined if `leader` is no server, or no news. Otherwise it returns the one it replaces. */
  setLeader(leader: NodeId): { readonly previous: NodeId | undefined } | undefined {
    const { server, servers } = this.proposals;
    if (this.#ownQueries === undefined) {
      this.#ownQueries = this.#options.newRoute(servers);
      this.#ownQueries.prefer(server);
    }
    this.proposals.prefer(leader);

    if (!servers.includes(leader)) return undefined;
    const previous = this.#leader.name(leader);
    if (leader === previous) return undefined;
    // A replaced leader has probably failed.
    if (previous !== undefined) this.#ownQueries.skip(previous);
    return { previous };
  }

  /** `asked` has answered a call on `route` that it does not lead, and that `leader` may. */
  notLeader(route: Failover, asked: NodeId, leader: NodeId | undefined): void {
    this.#leader.deny(asked);

    // The hinted leader joins the servers, because it may outlive every given one.
    const { server, servers } = route;
    if (leader === undefined || leader === asked || server !== asked) return;
    if (servers.includes(leader) || !this.#options.isConnected(leader)) return;
    route.setServers([...servers, leader]);
    // `asked` may be a hinted leader that is not in the list, which `setServers` then replaces.
    if (route.server !== asked) route.prefer(leader);
  }

  /** An attempt at `asked` has had no clear outcome. */
  uncertain(route: Failover, asked: NodeId): void {
    // Concurrent calls fail together, and only the first still finds the leader selected.
    if (route === this.proposals && asked === route.server) this.#leader.failed(asked);
  }

  committed(server: NodeId): void {
    this.#leader.committed(server);
  }

  /** Call it when a call has ended. Returns the named leader, if proposals avoid it and a probe is due. */
  leaderToProbe(): NodeId | undefined {
    return this.#leader.dueProbe(this.proposals.server);
  }

  /** Returns the proposals to `leader`, if it is still the named one. */
  probeAnswered(leader: NodeId): void {
    if (this.#leader.probeAnswered(leader)) this.proposals.prefer(leader);
  }
}
