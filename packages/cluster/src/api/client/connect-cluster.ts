/** Connects a client: a process that uses a cluster without being a member. */

import { type Clock, deadline, systemClock } from '@ds/clock';
import {
  callable,
  checkOptions,
  eitherSignal,
  type Fields,
  name,
  narrowing,
  recordOf,
  required,
  signal as signalKind,
  validator,
} from '@ds/internal';
import { type ClientTransport, openClientTransport } from '@ds/transport-ws';
import { readPem } from '@ds/transport-ws/internal';
import { ClusterError, warn } from '../../errors.ts';
import type { ClusterHandle } from '../../interfaces/cluster.ts';
import { LEASE_TTL, ZONE } from '../../interfaces/validators.ts';
import { identityOf, idOfToken } from '../../member/access/token-format.ts';
import { CLIENT, clientUrl } from '../../member/clients/client-listener.ts';
import { Admission } from '../../member/clients/token-refusal.ts';
import { readFile } from '../../member/files/read-file.ts';
import { followMembers } from '../../member/membership/member-discovery.ts';
import type { ClusterTls } from '../embedded/default-stack.ts';
import { checkAddresses, isTls, TOKEN } from '../embedded/default-stack.ts';
import { RemoteClient } from './remote-client.ts';

/** Options of {@link connectCluster}. */
export interface ConnectClusterOptions {
  /**
   * Member names and addresses, as passed to `openCluster`. One member is enough: the client learns
   * the others from it, and follows membership changes. A given address comes before the advertised
   * one, which is tried while it does not connect. A client with only `wss://` addresses never dials
   * `ws://`.
   */
  readonly members: Readonly<Record<string, string>>;
  /**
   * A named token from `ds-cluster tokens create`, or the `token` that the members were opened with.
   * Never their `key`.
   */
  readonly token: string;
  /**
   * The CA of the members' certificates, for `wss://` addresses: a PEM file or PEM text.
   * @default Node's trust store
   */
  readonly tls?: Pick<ClusterTls, 'ca'>;
  /**
   * This process's zone, as members name theirs. Its `'stale'` and `'session'` reads of Raft stores
   * then go to a replica in that zone, if one is up. @default all calls go to the leaders
   */
  readonly zone?: string | undefined;
  /** Cancels connecting. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Lease TTL: how long this process keeps its locks if it dies or is partitioned. An integer from
   * 1,000 to 300,000. Clocks may drift by half a second per `leaseMs`, which is 10% at the default.
   *
   * @default 5000
   */
  readonly leaseMs?: number | undefined;
  /** Receives operator alerts. @default console.warn */
  readonly onProblem?: ((problem: string) => void) | undefined;
}

const FIELDS: Fields<ConnectClusterOptions> = {
  members: required(recordOf(name)),
  token: required(TOKEN),
  tls: narrowing(
    validator('{ ca }, a string: a PEM file or PEM text', (value) => isTls(value, ['ca'])),
  ),
  zone: ZONE,
  signal: signalKind,
  leaseMs: LEASE_TTL,
  onProblem: callable,
};

/** Longer than a member takes to restart. */
const CONNECT_TIMEOUT_MS = 10_000;

/**
 * Connects a process that is not a member. Resolves when a member has authenticated this client.
 * Lost connections are reestablished automatically, and calls wait meanwhile. They fail immediately
 * while the members refuse the token.
 *
 * @throws {ClusterError} `CLUSTER_NOT_CONNECTED` if no member accepts within 10 seconds, or as soon
 *   as all have rejected the client
 * @example
 * ```ts
 * await using client = await connectCluster({ members: { a: 'ws://10.0.0.1:7100' }, token });
 * const config = await client.store('config', { topology: 'raft' }, { encoding: 'json' });
 * ```
 */
export function connectCluster(options: ConnectClusterOptions): Promise<ClusterHandle> {
  return connectWithClock(systemClock, options);
}

/** `connectCluster` with an injected clock, for tests. */
export async function connectWithClock(
  clock: Clock,
  options: ConnectClusterOptions,
  random: () => number = Math.random,
): Promise<ClusterHandle> {
  const given = checkOptions('connectCluster', options, FIELDS);
  const { members, token, tls, signal } = given;
  const { onProblem = warn, leaseMs, zone } = given;
  const names = Object.keys(members);
  if (names.length === 0)
    throw new RangeError('connectCluster: members must name at least one member');
  checkAddresses('connectCluster', members);
  const ca = tls?.ca && readPem(readFile, 'ca', tls.ca, 'tls.ca', clock.now());
  if (ca && !Object.values(members).every((address) => /^wss:/i.test(address))) {
    throw new TypeError(
      'connectCluster: with tls, all addresses in members must begin with wss://',
    );
  }
  // Spread clients that have the same list over the members.
  const first = Math.floor(random() * names.length);
  const refused = new Set<string | undefined>();
  const problems: string[] = [];
  const gaveUp = new AbortController();
  let isConnected = false;
  const id = idOfToken(token);
  const admission = new Admission();
  let servers: readonly string[] = [...names.slice(first), ...names.slice(0, first)];
  const updateAdmission = (): void => admission.update(transport, servers, id !== undefined);
  const transport: ClientTransport = openClientTransport({
    self: `${id === undefined ? CLIENT : identityOf(id)}/${Math.floor(random() * 2 ** 52).toString(36)}`,
    nodes: Object.fromEntries(names.map((member) => [member, clientUrl(members[member]!)])),
    token,
    clock,
    ...(ca && { ca }),
    onProblem: (problem) => {
      if (isConnected) onProblem(problem.message);
      else problems.push(problem.message);
      // Other problems mean that the member did not respond, which may be transient.
      const isUntrusted = problem.code === 'WS_TRANSPORT_UNTRUSTED';
      if (isUntrusted || problem.reason !== undefined) refused.add(problem.peer);
      if (refused.size === names.length) gaveUp.abort();
      if (isConnected) updateAdmission();
    },
  });
  transport.onPeer(updateAdmission);
  let leader: string | undefined;
  let client: RemoteClient | undefined;
  // A client that was given only encrypted addresses must never send its token in plain text.
  const isEncrypted = Object.values(members).every((address) => /^wss:/i.test(address));
  const scheme = isEncrypted ? /^wss:[/][/]/i : /^wss?:[/][/]/i;
  const stopFollowing = followMembers({
    transport,
    clock,
    given: new Map(servers.map((member) => [member, clientUrl(members[member]!)])),
    urlOf: (address) =>
      scheme.test(address) && URL.canParse(address) ? clientUrl(address) : undefined,
    onChange: (current) => {
      servers = current;
      client?.setServers(current);
    },
    onLeader: (current) => {
      leader = current;
      client?.setLeader(current);
    },
  });
  try {
    await connected(clock, transport, eitherSignal(signal, gaveUp.signal));
    isConnected = true;
    for (const problem of problems) onProblem(problem);
  } catch (cause) {
    const why = names.map((member) => transport.problemWith(member)?.message).join('; ');
    stopFollowing();
    await transport.close();
    signal?.throwIfAborted();
    const needed = id ? 'the token must not be revoked' : 'opened with the same token';
    const message =
      `no member accepted this client: ${why}. Members must be running and ${needed}; ` +
      'with TLS, their addresses must begin with wss://';
    throw new ClusterError('CLUSTER_NOT_CONNECTED', message, { cause });
  }
  client = new RemoteClient({
    servers,
    transport,
    onClose: stopFollowing,
    clock,
    random,
    leaseMs,
    onProblem,
    zone,
    admission,
    hasGrants: id !== undefined,
  });
  if (leader !== undefined) client.setLeader(leader);
  return client;
}

async function connected(
  clock: Clock,
  transport: ClientTransport,
  signal: AbortSignal,
): Promise<void> {
  const timeout = deadline(clock, CONNECT_TIMEOUT_MS, signal);
  try {
    await new Promise<void>((resolve, reject) => {
      transport.onPeer(({ kind }) => kind === 'up' && resolve());
      timeout.signal.addEventListener('abort', () => reject(timeout.signal.reason));
      if (timeout.signal.aborted) reject(timeout.signal.reason);
    });
  } finally {
    timeout[Symbol.dispose]();
  }
}
