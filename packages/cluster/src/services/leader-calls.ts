/**
 * Carries the calls of shared caches and rate limiters to the leader, which keeps their state in
 * memory. A client asks a member, and a follower forwards.
 *
 * This is the only code for them that every member loads. The rest is imported at the first call.
 */
import { type Clock, deadline, sleep } from '@ds/clock';
import { FailingPeers, orAborted } from '@ds/internal';
import { RaftError, type RaftNode } from '@ds/raft';
import { Requests, type Transport, TransportError } from '@ds/transport';
import { ClusterError } from '../errors.ts';
import type { AccessControl } from '../member/access/access-control.ts';
import { type LeaderCall, type LeaderRequest, requireNeedOf } from './leader-call-grants.ts';
import type { SharedState } from './leader-call-server.ts';

export interface LeaderCaller {
  /** Retries while the call has had no effect, and a cache's call also if its outcome is unknown. */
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
  readonly #resigned = new AbortController();
  #state: Promise<SharedState> | undefined;

  constructor(parts: LeaderServerParts) {
    const { transport, access, clock } = parts;
    this.#parts = parts;
    // The start time distinguishes this member's requests from those before its restart.
    const random = (): number => (Math.abs(clock.now()) % 2 ** 44) / 2 ** 44;
    this.#members = openRequests({ transport, clock, random });
    this.#members.serve((_from, call, { signal }) =>
      this.#untilResigned(call, () => this.#answer(call, signal)),
    );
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
    const { clock } = this.#parts;
    return retrying(clock, call, timeoutMs, signal, (limit) => this.#route(call, limit));
  }

  /**
   * Hands the counts of limiters on, and from then on sends every caller to another member. Call it
   * before the Raft node closes, so that the next leader has the last counts. Never rejects.
   */
  async resign(): Promise<void> {
    // A failed import was reported to its callers.
    const state = await this.#state?.catch(() => undefined);
    await state?.handOver();
    this.#resigned.abort(new RaftError('RAFT_NOT_LEADER', 'this member is closed'));
    state?.close();
  }

  /** Call it after the Raft node has closed. Until then calls arrive, which would get no answer. */
  close(): void {
    this.#members.close();
    this.#clients?.close();
  }

  #route(call: LeaderCall, signal: AbortSignal): Promise<unknown> {
    return this.#untilResigned(call, async () => {
      const { self, leader } = this.#parts.node.status();
      if (leader === undefined) throw new RaftError('RAFT_NOT_LEADER', `'${self}' knows no leader`);
      if (leader === self) return this.#answer(call, signal);
      try {
        return await this.#members.request(leader, call, { timeoutMs: FORWARD_MS, signal });
      } catch (cause) {
        // A client would get only the code of this request's failure, and not repeat the call.
        if (Object(cause).remoteCode !== 'RAFT_NOT_LEADER') throw cause;
        throw new RaftError('RAFT_NOT_LEADER', (cause as Error).message, { cause });
      }
    });
  }

  /** A call that has begun is given up only if its caller may repeat it. */
  #untilResigned(call: LeaderCall, begin: () => Promise<unknown>): Promise<unknown> {
    const { signal } = this.#resigned;
    if (signal.aborted) return Promise.reject(signal.reason);
    return isRepeatable(call) ? orAborted(begin(), signal) : begin();
  }

  async #answer(call: LeaderCall, signal: AbortSignal): Promise<unknown> {
    const send = (to: string, request: LeaderCall, timeoutMs = FORWARD_MS): Promise<unknown> =>
      this.#members.request(to, request, { timeoutMs });
    const { sharedStateModule } = this.#parts;
    this.#state ??= Promise.resolve(sharedStateModule ?? import('./leader-call-server.ts')).then(
      ({ SharedState }) => new SharedState(this.#parts, send),
    );
    const state = await this.#state;
    this.#resigned.signal.throwIfAborted();
    return state.answer(call, signal);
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
      return retrying(clock, call, timeoutMs, signal, async (limit) => {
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

/** A cache's calls may take effect twice. A limiter's would count twice. */
function isRepeatable([service]: LeaderCall): boolean {
  return service === 'cache' || service === 'ping';
}

async function retrying(
  clock: Clock,
  call: LeaderCall,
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
      const hadNoEffect = code === 'RAFT_NOT_LEADER' || code === 'REQUEST_UNREACHABLE';
      if (!hadNoEffect && !(code === 'REQUEST_INTERRUPTED' && isRepeatable(call))) throw error;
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
