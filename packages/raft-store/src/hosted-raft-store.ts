/**
 * A Raft store on one member: its coordinator, and the servers through which other members and
 * clients reach the local replicas.
 */

import type { Clock } from '@ds/clock';
import type { CallChannel } from '@ds/internal/calls';
import type { Transport } from '@ds/transport';
import { CatchUp } from './alter/catch-up.ts';
import { openChannel } from './coordinator/network.ts';
import { utf8 } from './format/codec.ts';
import type { Config } from './format/config.ts';
import type { Reply, WireCall, WireResult } from './format/messages.ts';
import { pinMemberOf } from './format/snapshots.ts';
import { RaftStore, type RaftStoreParts } from './raft-store.ts';
import { ClientGuard, type StoreRights } from './replica/client-guard.ts';
import { Janitor } from './replica/janitor.ts';
import { Relay, type RelayJournal } from './replica/relay.ts';
import type { ShardServer } from './replica/server.ts';
import { SnapshotServer } from './snapshots/serve.ts';
import { askReplica } from './snapshots/take.ts';
import { isTransient, messageOf } from './waiting.ts';

export interface HostedRaftStoreParts extends Omit<RaftStoreParts, 'serve'> {
  readonly clock: Clock;
  readonly clientTransport: Transport | undefined;
  /** Undefined for a client that may do everything. The same object until its grants change. */
  rightsOf?(client: string): StoreRights | undefined;
  /** Why the calls of clients are refused for now, if they are. The clients retry. */
  refusalOfClients?(): string | undefined;
  /** The servers of all open local replicas. */
  servers(): readonly ShardServer[];
  /** The configuration that every shard has been given, unless another is being installed. */
  installedConfig?(): Config | undefined;
  /** Why the member has no serving replica of `shard`. */
  absenceOf(shard: number): string;
  /** Receives the records that transactions have put into the shards' outboxes. */
  readonly journal: (() => RelayJournal) | undefined;
}

export class HostedRaftStore {
  readonly store: RaftStore;
  /** While set, the requests of other processes are sent to other members. */
  isStopping = false;
  readonly #parts: HostedRaftStoreParts;
  readonly #clients: CallChannel<WireCall, WireResult> | undefined;
  readonly #guard: ClientGuard;
  readonly #janitors = new WeakMap<ShardServer, Janitor>();
  readonly #relays = new WeakMap<ShardServer, Relay>();
  readonly #catchUps = new WeakMap<ShardServer, CatchUp>();
  readonly #snapshots: SnapshotServer;
  #reportedFailure = '';

  constructor(parts: HostedRaftStoreParts) {
    const { clientTransport } = parts;
    this.#parts = parts;
    this.store = new RaftStore({ ...parts, serve: (call) => this.#serve(call, true) });
    this.#snapshots = new SnapshotServer(this.store.router);
    this.#guard = new ClientGuard(this.store.router);
    this.#clients =
      clientTransport &&
      openChannel({ ...parts, transport: clientTransport }, (call, from) =>
        this.#serveClient(call, from),
      );
  }

  get isBusy(): boolean {
    return this.#parts.servers().some(({ busy }) => busy > 0);
  }

  tick(): void {
    const { router, committer } = this.store;
    for (const server of this.#parts.servers()) {
      const { config } = server.machine.state;
      if (config) router.adopt(config);
      this.#catchUp(server);
      server.tick();
      const janitor =
        this.#janitors.get(server) ??
        new Janitor(server, router, committer, (error) => this.#report(error));
      this.#janitors.set(server, janitor);
      if (!this.isStopping) janitor.tick();
      this.#relayOf(server)?.tick();
    }
  }

  #catchUp(server: ShardServer): void {
    const installed = this.#parts.installedConfig?.();
    if (installed === undefined || this.isStopping) return;
    const catchUp =
      this.#catchUps.get(server) ?? new CatchUp(this.store, server, (error) => this.#report(error));
    this.#catchUps.set(server, catchUp);
    catchUp.tick(installed);
  }

  #relayOf(server: ShardServer): Relay | undefined {
    const { journal } = this.#parts;
    if (journal !== undefined && !this.#relays.has(server)) {
      const onFailure = (error: unknown): void => this.#report(error);
      this.#relays.set(
        server,
        new Relay({ server, router: this.store.router, journal, onFailure }),
      );
    }
    return this.#relays.get(server);
  }

  async close(why: string): Promise<void> {
    await this.store.close(why);
    this.#clients?.close();
  }

  #serveClient(call: WireCall, client: string): Promise<Reply> {
    const refusal = this.#parts.refusalOfClients?.();
    if (refusal !== undefined) return redirect(refusal);
    const rights = this.#parts.rightsOf?.(client);
    if (rights === undefined) return this.#serve(call, false);
    const [id, shard, kind, route, body] = call;
    const served = this.#guard.serve(rights, shard, kind, body, (checked) =>
      this.#serve([id, shard, kind, route, checked], false),
    );
    if (kind !== 'changes' && kind !== 'read') return served;
    // These wait for writes. If the grants have changed meanwhile, the new ones decide.
    return served.then((reply) => {
      const isOutdated = reply.status === 'ok' && this.#parts.rightsOf?.(client) !== rights;
      return isOutdated ? this.#serveClient(call, client) : reply;
    });
  }

  /** A relayed request keeps the rights of the client that sent it. */
  #serve([, shard, kind, route, body]: WireCall, isPeer: boolean): Promise<Reply> {
    if (kind === 'snapshot' && !this.isStopping) return this.#snapshots.handle(body);
    const local = this.isStopping ? undefined : this.#parts.directory.local(shard);
    const mustRelay = route === 'relay' && !isPeer && !this.isStopping;
    if (mustRelay) {
      const { router } = this.store;
      // A pin stays on its replica when another one is elected.
      const pinMember = pinMemberOf(kind, body);
      if (pinMember !== undefined) return askReplica(router, shard, pinMember, kind, body, true);
      return router.route(shard).link.attempt(kind, body, false, true);
    }
    if (local) return local.handle(kind, body, isPeer && route === 'direct');
    const cause = this.isStopping
      ? `'${this.#parts.transport.self}' is stopping`
      : this.#parts.absenceOf(shard);
    return redirect(cause);
  }

  /** A task that lacked a quorum runs again, and `status` reports the shard. */
  #report(error: unknown): void {
    if (isTransient(error) || this.store.closed.aborted) return;
    const problem = `store '${this.#parts.name}': a background task failed: ${messageOf(error)}`;
    if (problem !== this.#reportedFailure) this.#parts.onProblem(problem);
    this.#reportedFailure = problem;
  }
}

/** The call has had no effect, and its sender tries another member. */
function redirect(cause: string): Promise<Reply> {
  return Promise.resolve({ status: 'redirect', leader: null, body: utf8(cause) });
}
