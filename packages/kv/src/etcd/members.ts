/**
 * Failover between the members of one etcd cluster, and authentication.
 *
 * Calls go to one member until it fails. Before a member is used, and again after any failure or
 * lost connection, a handshake makes a linearizable read. That proves that the member has the right
 * cluster id and can reach a quorum. Checking first matters for writes,
 * because a write cannot be retried once it is sent: etcd reports "no leader" (no effect) with the
 * same status as a timeout (unknown effect).
 *
 * A login costs etcd a password hash, and all calls wait for it. A cancelled call also ends a
 * connection, so a handshake keeps the last token, and logs in only if the member refuses that.
 * Any failed handshake forgets the token, because etcd does not always refuse a bad one. Its default
 * tokens contain a Raft index, and a member waits until it has applied that index. After a restore,
 * whose log starts again, that wait may never end.
 *
 * One bad member never fails a call. A failed handshake is reported only after the other members
 * have been tried too.
 */
import { deadline, sleep, systemClock } from '@ds/clock';
import { fromBase64, orAborted, toBase64 } from '@ds/internal';
import { etcdFailedOver } from '../diagnostics.ts';
import { closed, KvError } from '../errors.ts';
import { type Failure, GatewayError, Status } from './failure.ts';
import type { Gateway } from './gateway.ts';

export interface Header {
  readonly cluster_id: string;
  readonly revision: string;
}

export interface MembersOptions {
  readonly gateways: readonly Gateway[];
  readonly credentials: { readonly name: string; readonly password: string } | undefined;
  /** A key that the user may read, in base64. */
  readonly probeKey: string;
  readonly clusterId: string | undefined;
  readonly timeoutMs: number;
}

/** A member that has passed the handshake. */
export interface Link {
  readonly gateway: Gateway;
  readonly token: string | undefined;
}

/** etcd gives these statuses only to requests that it has not applied. */
const REFUSALS: readonly Failure[] = [
  Status.invalidArgument,
  Status.permissionDenied,
  Status.unauthenticated,
];

/** A request fails permanently after this many refusals of a token that a probe accepts. */
const MAX_REFUSALS = 3;

/** A handshake that fails for a reason which only an operator can remove. */
class HandshakeRefusal extends GatewayError {
  readonly gateway: Gateway;

  constructor(gateway: Gateway, cause: GatewayError) {
    super(cause.failure, cause.message, cause);
    this.gateway = gateway;
  }
}

export class Members {
  /** In hexadecimal, as etcd logs it. Known after the first handshake. */
  clusterId: string | undefined;
  failovers = 0;
  readonly #options: MembersOptions;
  readonly #closed = new AbortController();
  /** Leaves time to try other members when one is silent. */
  readonly #attemptMs: number;
  #index = 0;
  #link: Promise<Link> | undefined;
  /** From the last login. Each member accepts it. */
  #token: string | undefined;
  /** The gateway's count when the handshake of `#link` began. */
  #disconnects = 0;
  /** The latest handshake, until it has ended. */
  #pending: Promise<Link> | undefined;

  constructor(options: MembersOptions) {
    this.#options = options;
    this.clusterId = options.clusterId?.toLowerCase();
    this.#attemptMs = options.timeoutMs / Math.min(options.gateways.length, 3);
  }

  get endpoint(): string {
    return this.#options.gateways[this.#index]!.origin;
  }

  /**
   * Sends a request, and retries it within the timeout for as long as that is safe.
   * @throws {GatewayError} for a read that is `oversized`, or of a compacted revision
   */
  async call<T extends { readonly header: Header }>(
    path: string,
    body: object,
    kind: 'read' | 'write',
    signal: AbortSignal | undefined,
  ): Promise<T> {
    const limit = deadline(systemClock, this.#options.timeoutMs, signal);
    let last: GatewayError | undefined;
    let refusals = 0;
    const refusing = new Set<Gateway>();
    try {
      for (let attempt = 0; ; attempt += 1) {
        const rounds = Math.floor(attempt / this.#options.gateways.length);
        if (rounds > 0) await sleep(systemClock, Math.min(20 * rounds, 250), limit.signal);
        const linking = this.link();
        let link: Link | undefined;
        try {
          link = await orAborted(linking, limit.signal);
          if (kind === 'read') return await this.#read<T>(link, path, body, limit.signal);
          return this.#checked(
            link,
            await link.gateway.call<T>({ path, body, token: link.token, signal: limit.signal }),
          );
        } catch (error) {
          if (!(error instanceof GatewayError)) throw error;
          last = error;
          if (error instanceof HandshakeRefusal) this.#countRefusal(refusing, error);
          if (link === undefined) continue;
          const { failure } = error;
          if (REFUSALS.includes(failure)) {
            if (failure !== Status.unauthenticated && !(await this.#isStale(link, limit.signal))) {
              // A change of roles can also overtake a write whose token stays valid.
              refusals += 1;
              if (refusals === MAX_REFUSALS) throw refused(error);
            }
            if (this.#token === link.token) this.#token = undefined;
            if (this.#link === linking) this.#link = undefined;
            continue;
          }
          if (kind === 'read' && (failure === 'oversized' || failure === Status.outOfRange)) {
            throw error;
          }
          if (failure === Status.resourceExhausted) {
            if (await this.#isTooLarge(link, body, limit.signal)) throw refused(error);
          }
          if (!signal?.aborted) this.abandon(linking);
          if (kind === 'write' && failure !== 'unsent' && failure !== 'untrusted') {
            const message = `etcd did not confirm the write (${error.message}); it may have been applied, so read the key before retrying`;
            const cause = limit.signal.aborted ? limit.signal.reason : error;
            throw new KvError('KV_UNCERTAIN', message, { cause });
          }
          limit.signal.throwIfAborted();
        }
      }
    } catch (error) {
      if (!limit.signal.aborted || error !== limit.signal.reason || signal?.aborted) throw error;
      const message = `no etcd member answered within ${this.#options.timeoutMs} ms, and nothing has changed${last ? `: ${last.message}` : ''}`;
      throw new KvError('KV_UNAVAILABLE', message, { cause: last ?? error });
    } finally {
      limit[Symbol.dispose]();
    }
  }

  /** The current member. Concurrent callers share one handshake. */
  link(): Promise<Link> {
    if (this.#closed.signal.aborted) throw closed();
    const gateway = this.#options.gateways[this.#index]!;
    // A handshake is never replaced, because only its failure moves on from a member that hangs.
    const isCurrent = this.#link === this.#pending || this.#disconnects === gateway.disconnects;
    if (this.#link !== undefined && isCurrent) return this.#link;
    this.#disconnects = gateway.disconnects;
    const linking = this.#handshake(gateway);
    this.#link = this.#pending = linking;
    const end = (): void => {
      if (this.#pending === linking) this.#pending = undefined;
    };
    linking.then(end, () => this.abandon(linking));
    return linking;
  }

  /** Moves on to the next member, unless another caller already has. */
  abandon(linking: Promise<Link>): void {
    if (this.#link !== linking) return;
    this.#link = undefined;
    const from = this.endpoint;
    this.#index = (this.#index + 1) % this.#options.gateways.length;
    this.failovers += 1;
    if (etcdFailedOver.hasSubscribers) etcdFailedOver.publish({ from, to: this.endpoint });
  }

  /** Makes a linearizable read on the member. */
  async probe(link: Link, signal: AbortSignal): Promise<void> {
    await this.#read(link, '/v3/kv/range', this.#probeBody, signal);
  }

  get #probeBody(): object {
    return { key: this.#options.probeKey, count_only: true };
  }

  /** Like `probe`, but replaces a token that the member refuses. Returns the link that worked. */
  async probeRenewing(link: Link, signal: AbortSignal): Promise<Link> {
    for (let current = link, refusals = 1; ; refusals += 1) {
      try {
        await this.probe(current, signal);
        return current;
      } catch (error) {
        const isRefusal = error instanceof GatewayError && REFUSALS.includes(error.failure);
        if (!isRefusal || refusals === MAX_REFUSALS) throw error;
      }
      // A call renews the shared token, so that many watches cause one login.
      await this.call('/v3/kv/range', this.#probeBody, 'read', signal);
      const { token } = await orAborted(this.link(), signal);
      current = { gateway: link.gateway, token };
    }
  }

  close(): void {
    this.#closed.abort();
    for (const gateway of this.#options.gateways) gateway.close();
  }

  /**
   * Records a refused handshake, and throws `KV_REJECTED` once every member has refused.
   * Credentials and permissions are the same on all members. For those, it throws as soon as one
   * member refuses for the second time, since a whole round has then found no member that accepts
   * them.
   */
  #countRefusal(refusing: Set<Gateway>, error: HandshakeRefusal): void {
    const isRepeated = typeof error.failure === 'number' && refusing.has(error.gateway);
    refusing.add(error.gateway);
    if (!isRepeated && refusing.size < this.#options.gateways.length) return;
    const message = `${error.message}; check the endpoint, tls, the user and password, and the user's permissions on the prefix`;
    throw new KvError('KV_REJECTED', message, { cause: error.cause });
  }

  /**
   * Whether a request was refused because its token is stale. After a change of roles, etcd refuses
   * an old token with the same status as an invalid request. To tell the two apart, this sends a
   * request that is known to be valid: if that fails too, the token is the reason.
   */
  #isStale(link: Link, signal: AbortSignal): Promise<boolean> {
    return this.probe(link, signal).then(
      () => false,
      () => true,
    );
  }

  /**
   * Whether a request failed because it was too large. gRPC reports that with the same status that
   * etcd uses for an exceeded quota, after which a write may have been applied. To tell the two
   * apart, this sends a read of about the same size, which only the size limit would refuse.
   */
  async #isTooLarge(link: Link, body: object, signal: AbortSignal): Promise<boolean> {
    const prefix = fromBase64(this.#options.probeKey);
    const key = new Uint8Array(Math.max(prefix.length, payloadBytes(body)));
    key.set(prefix);
    return this.#read(link, '/v3/kv/range', { key: toBase64(key), count_only: true }, signal).then(
      () => false,
      (error) => error instanceof GatewayError && error.failure === Status.resourceExhausted,
    );
  }

  async #handshake(gateway: Gateway): Promise<Link> {
    let link: Link | undefined;
    try {
      const kept = { gateway, token: this.#token };
      if (kept.token !== undefined && (await this.#isAccepted(kept))) return kept;

      this.#token = await this.#authenticate(gateway);
      link = { gateway, token: this.#token };
      await this.probe(link, this.#closed.signal);
      return link;
    } catch (error) {
      this.#token = undefined;
      if (!(error instanceof GatewayError)) throw error;
      const { failure } = error;
      // After a successful login, an invalid probe means that roles have changed since then.
      const isOvertaken = link !== undefined && this.#options.credentials !== undefined;
      // `unauthenticated` is retried: the member may not have applied the new token yet.
      const isRefusal =
        failure === Status.invalidArgument
          ? !isOvertaken
          : failure === Status.permissionDenied || failure === 'foreign' || failure === 'untrusted';
      throw isRefusal ? new HandshakeRefusal(gateway, error) : error;
    }
  }

  /** Probes with an earlier token. Any failure but a refusal is the member's, and is thrown. */
  async #isAccepted(link: Link): Promise<boolean> {
    try {
      await this.probe(link, this.#closed.signal);
      return true;
    } catch (error) {
      if (!(error instanceof GatewayError && REFUSALS.includes(error.failure))) throw error;
      return false;
    }
  }

  async #authenticate(gateway: Gateway): Promise<string | undefined> {
    const { credentials } = this.#options;
    if (credentials === undefined) return undefined;
    try {
      const { token } = await this.#read<{ header: Header; token: string }>(
        { gateway, token: undefined },
        '/v3/auth/authenticate',
        credentials,
        this.#closed.signal,
      );
      return token;
    } catch (error) {
      // Authentication is not enabled. Clients get their credentials before it is.
      if (error instanceof GatewayError && error.failure === Status.failedPrecondition) return;
      throw error;
    }
  }

  async #read<T extends { readonly header: Header }>(
    link: Link,
    path: string,
    body: object,
    signal: AbortSignal,
  ): Promise<T> {
    const limit = deadline(systemClock, this.#attemptMs, signal);
    try {
      const call = { path, body, token: link.token, signal: limit.signal };
      return this.#checked(link, await link.gateway.call<T>(call));
    } finally {
      limit[Symbol.dispose]();
    }
  }

  #checked<T extends { readonly header: Header }>({ gateway }: Link, response: T): T {
    this.checkCluster(gateway, response.header);
    return response;
  }

  /** @throws {GatewayError} if the response is from another cluster */
  checkCluster({ origin }: Gateway, header: Header | undefined): void {
    if (!/^\d+$/.test(header?.cluster_id ?? '')) {
      throw new GatewayError('foreign', `${origin} answered without a cluster id`);
    }
    const found = BigInt(header!.cluster_id).toString(16);
    this.clusterId ??= found;
    if (found === this.clusterId) return;
    const message = `${origin} belongs to etcd cluster ${found}, not ${this.clusterId}`;
    throw new GatewayError('foreign', message);
  }
}

/** The size of the keys and values in a request. */
function payloadBytes(body: object): number {
  let bytes = 0;
  for (const [field, value] of Object.entries(body)) {
    if (field === 'key' || field === 'value') bytes += Buffer.byteLength(value, 'base64');
    else if (typeof value === 'object') bytes += payloadBytes(value);
  }
  return bytes;
}

/** A refusal that a new handshake does not cure. */
function refused(cause: GatewayError): KvError {
  if (cause.failure === Status.permissionDenied) {
    const message = `${cause.message}; grant the user readwrite permission on the prefix`;
    return new KvError('KV_REJECTED', message, { cause });
  }
  const message = `${cause.message}; set maxTxnOps and maxRequestBytes to the limits of the cluster`;
  return new KvError('KV_TOO_LARGE', message, { cause });
}
