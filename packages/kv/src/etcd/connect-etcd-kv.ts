/** A `Kv` under a key prefix of an etcd cluster. */
import { createSecureContext } from 'node:tls';
import { systemClock } from '@ds/clock';
import {
  checkOptions,
  described,
  integer,
  matching,
  name,
  narrowing,
  number,
  required,
  Shutdown,
  type ShutdownOptions,
  textOrBytes,
  toBase64,
  validator,
} from '@ds/internal';
import { createKv } from '../create-kv.ts';
import { abortedClose } from '../errors.ts';
import type { Kv } from '../kv.ts';
import { type EtcdTls, Gateway } from './gateway.ts';
import { Keyspace, MAX_KEY_BYTES } from './keyspace.ts';
import { Members } from './members.ts';
import { watch } from './watch.ts';

/** Options of {@link connectEtcdKv}. */
export interface EtcdKvOptions {
  /** Client URLs of members of one cluster, such as `https://etcd-1:2379`. */
  readonly endpoints: readonly string[];
  /**
   * Precedes every key in etcd, and names the store: all clients with the same prefix share their
   * keys. It must not be empty, or a prefix of another store's prefix.
   */
  readonly prefix: string;
  /** The trusted authority and the client's certificate. Requires `https` endpoints. */
  readonly tls?: EtcdTls;
  /** The etcd user. Over `http`, credentials are sent in the clear. */
  readonly user?: string | undefined;
  /** The password of `user`. */
  readonly password?: string | undefined;
  /** The expected cluster id in hexadecimal. By default, that of the first member to answer. */
  readonly clusterId?: string | undefined;
  /**
   * The longest duration of a call, including failover.
   * @default 10_000
   */
  readonly timeoutMs?: number | undefined;
  /**
   * The cluster's `--max-txn-ops`.
   * @default 128
   */
  readonly maxTxnOps?: number | undefined;
  /**
   * The cluster's `--max-request-bytes`.
   * @default 1_572_864
   */
  readonly maxRequestBytes?: number | undefined;
}

/** The result of {@link EtcdKv.status}. */
export interface EtcdKvStatus {
  /** The cluster's id in hexadecimal. */
  readonly clusterId: string;
  /** The member that the next call goes to. */
  readonly endpoint: string;
  /** How often the client has given up on a member. */
  readonly failovers: number;
}

/**
 * A store under a key prefix of etcd. Each failover is published on the diagnostics channel
 * `ds:kv:etcd-failover` as `{ from, to }`.
 */
export interface EtcdKv extends Kv {
  /** Returns the cluster id and the member in use. */
  status(): EtcdKvStatus;
  /** Like `close()`, until `signal` aborts. It then rejects if writes are `unconfirmed`. */
  close(options: ShutdownOptions | undefined): Promise<void>;
  /** Waits for the writes in flight, each until its timeout, and ends all watches. */
  close(): Promise<void>;
}

/** Comparisons that a full batch of conditional writes leaves for fences. */
const RESERVED_FENCES = 8;

function isEndpoint(value: unknown): boolean {
  if (typeof value !== 'string' || !URL.canParse(value)) return false;
  const { protocol, origin, href } = new URL(value);
  return (protocol === 'http:' || protocol === 'https:') && href === `${origin}/`;
}

const pem = described('PEM text as a string or a Uint8Array', textOrBytes);

const FIELDS = {
  endpoints: required(
    validator<readonly string[]>(
      'a non-empty array of http or https URLs without path or credentials',
      (value) => Array.isArray(value) && value.length > 0 && [...value].every(isEndpoint),
    ),
  ),
  prefix: required(
    matching(
      "a string that no other store uses, such as 'shop/', of 1 to 256 characters without lone surrogates",
      /^\P{Surrogate}{1,256}$/u,
    ),
  ),
  tls: narrowing(
    validator<EtcdTls>('an object', (value) => typeof value === 'object' && value !== null),
  ),
  user: name,
  password: name,
  clusterId: matching('up to 16 hexadecimal digits', /^[0-9a-f]{1,16}$/i),
  timeoutMs: number(1, 2 ** 31 - 1),
  maxTxnOps: integer(2 * RESERVED_FENCES, 100_000),
  maxRequestBytes: integer(1, 32 * 2 ** 20),
};

/**
 * Resolves when a member has answered a linearizable read.
 *
 * @throws {KvError} `KV_REJECTED` for wrong credentials, or if every endpoint has an untrusted
 *   certificate or another cluster; `KV_UNAVAILABLE` if no member with a quorum answers within
 *   `timeoutMs`
 * @example
 * ```ts
 * await using kv = await connectEtcdKv({ endpoints: ['http://127.0.0.1:2379'], prefix: 'shop/' });
 * ```
 */
export async function connectEtcdKv(options: EtcdKvOptions): Promise<EtcdKv> {
  const given = checkOptions('connectEtcdKv', options, FIELDS);
  const { endpoints, user, password, timeoutMs = 10_000 } = given;
  const { maxTxnOps = 128, maxRequestBytes = 1.5 * 2 ** 20 } = given;
  if ((user === undefined) !== (password === undefined)) {
    throw new TypeError('connectEtcdKv: user and password must be given together');
  }
  const tls = given.tls && checkTls(given.tls, endpoints);
  const prefix = new TextEncoder().encode(given.prefix);
  // A key may occur in a comparison, an operation, and the read that explains a failure.
  const overhead = 1_024 + 3 * maxTxnOps * (prefix.length + MAX_KEY_BYTES + 32);
  if (maxRequestBytes < overhead + 4 * MAX_KEY_BYTES) {
    throw new RangeError(
      `connectEtcdKv: maxRequestBytes must be at least ${overhead + 4 * MAX_KEY_BYTES} for ${maxTxnOps} operations, got ${maxRequestBytes}; lower maxTxnOps`,
    );
  }
  // The largest value must fit, in base64.
  const maxResponseBytes = Math.max(16 * 2 ** 20, 2 * maxRequestBytes);
  const probeKey = toBase64(prefix);
  const members = new Members({
    gateways: endpoints.map((endpoint) => new Gateway(endpoint, tls, maxResponseBytes)),
    credentials: user === undefined ? undefined : { name: user, password: password! },
    clusterId: given.clusterId?.replace(/^0+(?=.)/, ''),
    probeKey,
    timeoutMs,
  });
  try {
    await members.call('/v3/kv/range', { key: probeKey, count_only: true }, 'read', undefined);
  } catch (error) {
    members.close();
    throw error;
  }
  const keyspace = new Keyspace(members, prefix, maxTxnOps);
  const shutdown = new Shutdown({ clock: systemClock, error: abortedClose });
  // Closing waits for these, so that it does not turn writes in progress into KV_UNCERTAIN.
  const calls = new Set<Promise<unknown>>();
  const track = <T>(call: Promise<T>): Promise<T> => {
    calls.add(call);
    return call.finally(() => calls.delete(call));
  };
  const kv = createKv({
    namespace: given.prefix,
    guarantees: {
      reads: ['linearizable'],
      causalReads: true,
      consistentPrefix: true,
      acks: ['quorum'],
      atomic: 'store',
      conflicts: 'none',
      conditions: true,
      watch: true,
      maxKeyBytes: MAX_KEY_BYTES,
      maxBatchBytes: maxRequestBytes - overhead,
      maxBatchWrites: maxTxnOps - RESERVED_FENCES,
    },
    get: (key, call) => track(keyspace.get(key, call)),
    async range(page, call) {
      const { entries, more } = await track(keyspace.range(page, call));
      return { entries, more };
    },
    write: (writes, call) => shutdown.track(track(keyspace.write(writes, call))),
    watch: (watched, signal) => watch({ members, keyspace, timeoutMs }, watched, signal),
    async close() {
      await shutdown.waitUnlessAborted(Promise.allSettled(calls));
      members.close();
    },
  });
  const status = (): EtcdKvStatus => {
    const { clusterId, endpoint, failovers } = members;
    return { clusterId: clusterId!, endpoint, failovers };
  };
  const closeKv = kv.close;
  const close = (until: ShutdownOptions = {}): Promise<void> => shutdown.close(until, closeKv);
  return Object.assign(kv, { close, status });
}

function checkTls(given: EtcdTls, endpoints: readonly string[]): EtcdTls {
  const fields = { ca: pem, cert: pem, key: pem, servername: name };
  const tls = checkOptions('connectEtcdKv: tls', given, fields);
  const plain = endpoints.find((endpoint) => new URL(endpoint).protocol === 'http:');
  if (plain !== undefined) {
    throw new RangeError(`connectEtcdKv: with tls, every endpoint must be https, got ${plain}`);
  }
  try {
    createSecureContext(tls as object);
  } catch (cause) {
    throw new RangeError('connectEtcdKv: tls.cert and tls.key must be a PEM pair', { cause });
  }
  return tls;
}
