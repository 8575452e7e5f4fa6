/**
 * Carries the calls of shared caches and rate limiters to the leader, which keeps their state in
 * memory. A client asks a member, and a follower forwards.
 *
 * This is the only code for them that every member loads. The rest is imported at the first call.
 */
import { type Clock, deadline, sleep } from '@ds/clock';
import { FailingPeers } from '@ds/internal';
import { RaftError, type RaftNode } from '@ds/raft';
import { Requests, type Transport, TransportError } from '@ds/transport';
import { ClusterError } from '../errors.ts';
import type { AccessControl } from '../member/access/access-control.ts';
import { type LeaderCall, type LeaderRequest, requireNeedOf } from './leader-call-grants.ts';
import type { SharedState } from './leader-call-server.ts';

export interface LeaderCaller {
  /** Retries only while the call has had no effect. */
  ask(call: LeaderRequest, timeoutMs: number, signal?: AbortSignal): Promise<unknown>;
  /** The error of every call, while the members refuse this client's token. */
  readonly refusal?: (() => Error | undefined) | undefined;
  close(): void;
}

interface Ports {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: () => number;
}

export interface LeaderServerParts extends Ports {
  readonly node: RaftNode;
  readonly access: Pick<AccessControl, 'checked' | 'rightsOf'>;
  /** For simulations, which cannot wait for an import. */
  readonly sharedStateModule?: typeof import('./leader-call-server.ts') | undefined;
}

const RETRY_MS = 50;
/** The caller's own timeout cancels a forwarded call earlier. */
const FORWARD_MS = 60_000;
/** Each open cache of each process keeps one call waiting. */
const MAX_CALLS = 65_536;
/** As long as a client's transport keeps a silent connection. It doubles with each further timeout. */
const MIN_AVOIDED_MS = 15_000;
const MAX_AVOIDED_MS = 300_000;

export class LeaderServer implements LeaderCaller {
  readonly #parts: LeaderServerParts;
  readonly #members: Requests<LeaderCall, unknown>;
  readonly #clients: Requests<LeaderCall, unknown> | undefined;
  #state: Promise<SharedState> | undefined;
  #isClosed = false;

  constructor(parts: LeaderServerParts) {
    const { transport, access, clock } = parts;
    this.#parts = parts;
    // The start time distinguishes this member's requests from those before its restart.
    const random = (): number => (Math.abs(clock.now()) % 2 ** 44) / 2 ** 44;
    this.#members = openRequests({ transport, clock, random });
    this.#members.serve((_from, call, { signal }) => this.#answer(call, signal));
    this.#clients = access.checked && openRequests({ transport: access.checked, clock, random });
    this.#clients?.serve(async (from, call, { signal }) => {
      const rights = access.rightsOf(from);
      if (rights === undefined) return this.#route(call, signal);
      const need = requireNeedOf(rights, call);
      const answer = await this.#route(call, signal);
      // A poll may have outlasted its grant.
      if (need.access === 'read') access.rightsOf(from)!.require('read', need.resource, need.name);
      return answer;
    });
  }

  ask(call: LeaderCall, timeoutMs: number, signal?: AbortSignal): Promise<unknown> {
    return retrying(this.#parts.clock, timeoutMs, signal, (limit) => this.#route(call, limit));
  }

  close(): void {
    this.#isClosed = true;
    this.#members.close();
    this.#clients?.close();
    // A failed import was reported to its callers.
    void Promise.allSettled([this.#state?.then((state) => state.close())]);
  }

  async #route(call: LeaderCall, signal: AbortSignal): Promise<unknown> {
    const { self, leader } = this.#parts.node.status();
    if (leader === undefined) throw new RaftError('RAFT_NOT_LEADER', `'${self}' knows no leader`);
    if (leader === self) return this.#answer(call, signal);
    return this.#members.request(leader, call, { timeoutMs: FORWARD_MS, signal });
  }

  async #answer(call: LeaderCall, signal: AbortSignal): Promise<unknown> {
    if (this.#isClosed) throw new RaftError('RAFT_NOT_LEADER', 'this member is closed');
    const send = (to: string, request: LeaderCall): Promise<unknown> =>
      this.#members.request(to, request, { timeoutMs: FORWARD_MS });
    const { sharedStateModule } = this.#parts;
    this.#state ??= Promise.resolve(sharedStateModule ?? import('./leader-call-server.ts')).then(
      ({ SharedState }) => new SharedState(this.#parts, send),
    );
    return (await this.#state).answer(call, signal);
  }
}

/**
 * @param servers the members, starting with the leader if it is known
 * @param refusal the reason, while they refuse this client's token
 */
export function connectToLeader(
  ports: Ports,
  servers: () => readonly string[],
  refusal?: () => Error | undefined,
): LeaderCaller {
  const requests = openRequests(ports);
  const { clock } = ports;
  /** The members whose last request timed out. Their links may be silent, so they are asked last. */
  const failing = new FailingPeers(clock, {
    minAvoidedMs: MIN_AVOIDED_MS,
    maxAvoidedMs: MAX_AVOIDED_MS,
  });
  return {
    ask(call, timeoutMs, signal) {
      let attempts = 0;
      return retrying(ports.clock, timeoutMs, signal, async (limit) => {
        if (refusal?.()) throw refusal();
        const peers = [...ports.transport.peers()];
        const connected = servers().filter((member) => peers.includes(member));
        connected.sort((a, b) => failing.avoidedForMs(a) - failing.avoidedForMs(b));
        const member = connected[attempts++ % connected.length];
        if (member === undefined) throw new RaftError('RAFT_NOT_LEADER', 'no member is connected');
        try {
          const answer = await requests.request(member, call, { timeoutMs, signal: limit });
          failing.recovered(member);
          return answer;
        } catch (error) {
          if (limit.aborted && !signal?.aborted) failing.failed(member);
          throw error;
        }
      });
    },
    refusal,
    close: () => requests.close(),
  };
}

async function retrying(
  clock: Clock,
  timeoutMs: number,
  signal: AbortSignal | undefined,
  attempt: (signal: AbortSignal) => Promise<unknown>,
): Promise<unknown> {
  using limit = deadline(clock, timeoutMs, signal);
  for (; ; await sleep(clock, RETRY_MS, limit.signal)) {
    try {
      return await attempt(limit.signal);
    } catch (error) {
      const code =
        error instanceof TransportError ? (error.remoteCode ?? error.code) : Object(error).code;
      if (code === 'CLUSTER_PERMISSION_DENIED') {
        // Callers find a denial at the end of the chain of causes, so it has none of its own.
        throw new ClusterError(code, (error as Error).message);
      }
      if (code !== 'RAFT_NOT_LEADER' && code !== 'REQUEST_UNREACHABLE') throw error;
    }
  }
}

function openRequests({ transport, clock, random }: Ports): Requests<LeaderCall, unknown> {
  return new Requests<LeaderCall, unknown>({
    transport,
    clock,
    random,
    name: 'cluster-shared/1',
    maxPending: MAX_CALLS,
    maxServing: MAX_CALLS,
    decodeRequest(plain) {
      if (Array.isArray(plain)) return plain;
      throw new TypeError('malformed call to the leader');
    },
    // Each service validates its own responses.
    decodeResponse: (plain) => plain,
  });
}
