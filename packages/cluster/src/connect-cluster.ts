/** One call for who uses a cluster and is no member of it. */

import { type Clock, deadline, systemClock } from '@ds/clock';
import {
  callable,
  checkOptions,
  type Fields,
  name,
  recordOf,
  required,
  signal as signalKind,
  validator,
} from '@ds/internal';
import { nodeFileSystem } from '@ds/storage/node';
import { type ClientTransport, openClientTransport } from '@ds/transport-ws';
import { type ClusterTls, readPem } from './certificates.ts';
import type { ClusterClient } from './cluster.ts';
import { CLIENT, doorAt } from './client-listener.ts';
import { ClusterError, warn } from './errors.ts';
import { checkAddresses, isTls, TOKEN } from './open-cluster.ts';
import { RemoteClient } from './remote-client.ts';

export interface ConnectClusterOptions {
  /** Members with their addresses, as they were given to `openCluster`; one is enough. */
  readonly members: Readonly<Record<string, string>>;
  /** What the members were opened with as `token`. Never the key. */
  readonly token: string;
  /**
   * Who has signed the certificates of the members, where their addresses begin with `wss://`: a
   * file in PEM, or its text. @default whom Node trusts
   */
  readonly tls?: Pick<ClusterTls, 'ca'> | undefined;
  /** Gives up connecting. */
  readonly signal?: AbortSignal | undefined;
  /** Told what a person has to mend. @default a line on the console */
  readonly onProblem?: ((problem: string) => void) | undefined;
}

const FIELDS: Fields<ConnectClusterOptions> = {
  members: required(recordOf(name)),
  token: required(TOKEN),
  tls: validator('{ ca }, a string: a file in PEM, or its text', (value) => isTls(value, ['ca'])),
  signal: signalKind,
  onProblem: callable,
};

/** Longer than a member takes to start again. */
const PATIENCE_MS = 10_000;

/**
 * Resolves when a member has let this client in. Connections that are lost later are made again by
 * themselves; calls wait for that.
 * @throws {ClusterError} `CLUSTER_NOT_CONNECTED` when no member does so within 10 seconds; at once
 * when all refuse
 */
export function connectCluster(options: ConnectClusterOptions): Promise<ClusterClient> {
  return connectBy(systemClock, options);
}

/** The same by any clock: for tests that do not wait. */
export async function connectBy(
  clock: Clock,
  options: ConnectClusterOptions,
  random: () => number = Math.random,
): Promise<ClusterClient> {
  const given = checkOptions('connectCluster', options, FIELDS);
  const { members, token, tls, signal } = given;
  const { onProblem = warn } = given;
  const names = Object.keys(members);
  if (names.length === 0) throw new RangeError('connectCluster: name at least one member');
  checkAddresses('connectCluster', members);
  const ca = tls?.ca && readPem(nodeFileSystem(), 'ca', tls.ca);
  if (ca && !Object.values(members).every((address) => /^wss:/i.test(address))) {
    throw new TypeError('connectCluster: with tls all addresses in members begin with wss://');
  }
  // Clients that start with the same list do not all ask the same member.
  const first = Math.floor(random() * names.length);
  const refused = new Set<string | undefined>();
  const problems: string[] = [];
  const gaveUp = new AbortController();
  let isConnected = false;
  const transport = openClientTransport({
    self: `${CLIENT}/${Math.floor(random() * 2 ** 52).toString(36)}`,
    nodes: Object.fromEntries(names.map((member) => [member, doorAt(members[member]!)])),
    token,
    clock,
    ...(ca && { ca }),
    onProblem: (problem) => {
      if (isConnected) onProblem(problem.message);
      else problems.push(problem.message);
      // Otherwise nobody has answered, which may pass.
      const isUntrusted = problem.code === 'WS_TRANSPORT_UNTRUSTED';
      if (isUntrusted || problem.reason !== undefined) refused.add(problem.peer);
      if (refused.size === names.length) gaveUp.abort();
    },
  });
  try {
    await connected(
      clock,
      transport,
      AbortSignal.any(signal ? [gaveUp.signal, signal] : [gaveUp.signal]),
    );
    isConnected = true;
    for (const problem of problems) onProblem(problem);
  } catch (cause) {
    const why = names.map((member) => transport.problemWith(member)?.message).join('; ');
    await transport.close();
    signal?.throwIfAborted();
    const message =
      `no member lets this client in: ${why}. Members have to be up, and opened with the same ` +
      'token; where they speak TLS, their addresses begin with wss://';
    throw new ClusterError('CLUSTER_NOT_CONNECTED', message, { cause });
  }
  const servers = [...names.slice(first), ...names.slice(0, first)];
  return new RemoteClient({ servers, transport, clock, random, onProblem });
}

async function connected(
  clock: Clock,
  transport: ClientTransport,
  signal: AbortSignal,
): Promise<void> {
  const patience = deadline(clock, PATIENCE_MS, signal);
  try {
    await new Promise<void>((resolve, reject) => {
      transport.onPeer(({ kind }) => kind === 'up' && resolve());
      patience.signal.addEventListener('abort', () => reject(patience.signal.reason));
      if (patience.signal.aborted) reject(patience.signal.reason);
    });
  } finally {
    patience[Symbol.dispose]();
  }
}
