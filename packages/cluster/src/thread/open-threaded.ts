/**
 * Opens a member on a worker thread, where an application that blocks its event loop cannot stall it.
 *
 *     application's thread                       member's thread
 *       client ------------ client-link.ts -------> member <--- other members and clients
 *         |                 calls.ts, for what only a member can do
 *         +-- WebSockets, with the token ---------> other members
 *
 * The client dials the other members, because it sends the calls of a store straight to the replicas.
 */
import { pathToFileURL } from 'node:url';
import { systemClock } from '@ds/clock';
import { invokeSafely } from '@ds/internal';
import { type ClientTransport, openClientTransport, readPem } from '@ds/transport-ws';
import type { AuditEntry } from '../access/audit-log.ts';
import type { MemberHandle } from '../cluster.ts';
import { warn } from '../errors.ts';
import { CLIENT, clientUrl } from '../member/client-listener.ts';
import type { OpenClusterOptions } from '../member/open-cluster.ts';
import { readFile } from '../member/read-file.ts';
import { followMembers } from '../membership/member-discovery.ts';
import { openLink, withLink } from './client-link.ts';
import { MemberThread } from './member-thread.ts';
import type { OpenRequest } from './protocol.ts';
import { ThreadedMember } from './threaded-member.ts';
import { openBridge } from './transport-bridge.ts';

/** @param given options whose types have been checked */
export async function openThreaded(given: OpenClusterOptions): Promise<MemberHandle> {
  refuseUnsupported(given);
  const { thread: setting, merges: _merges, onProblem = warn, onAudit, ...options } = given;
  const alert = (problem: string): void => invokeSafely('cluster', onProblem, problem);
  const request: OpenRequest = {
    options,
    module: typeof setting === 'object' ? urlOf(setting.module) : undefined,
    client: `${CLIENT}/${Math.floor(Math.random() * 2 ** 52).toString(36)}`,
    wantsAudit: onAudit !== undefined,
  };
  const thread = new MemberThread();
  thread.calls.serve({
    problem: alert,
    audit: (entry: AuditEntry) => invokeSafely('cluster', onAudit!, entry),
  });
  try {
    const maxMessageBytes = await thread.calls.call<number>('open', request);
    return connect(thread, request, maxMessageBytes, alert);
  } catch (error) {
    await thread.end();
    throw error;
  }
}

function refuseUnsupported(given: OpenClusterOptions): void {
  if ('transport' in given) {
    const remedy = 'pass the addresses of the members, or omit thread';
    throw new TypeError(`openCluster: transport cannot be passed to another thread: ${remedy}`);
  }
  if (given.merges !== undefined) {
    const remedy = 'export merges from a module, and pass thread: { module }';
    throw new TypeError(`openCluster: merges cannot be passed to another thread: ${remedy}`);
  }
  if (given.members !== undefined && given.token === undefined) {
    const why = "the application's thread is a client of the other members";
    throw new TypeError(`openCluster: thread requires a token, the same on every member: ${why}`);
  }
}

function urlOf(module: string | URL): string {
  const text = String(module);
  return text.startsWith('file:') ? text : pathToFileURL(text).href;
}

function connect(
  thread: MemberThread,
  request: OpenRequest,
  maxMessageBytes: number,
  onProblem: (problem: string) => void,
): MemberHandle {
  const { members = {}, tls, leaseMs, zone } = request.options;
  const { self } = thread.state.status;
  const others = Object.entries(members)
    .filter(([member]) => member !== self)
    .map(([member, address]) => [member, clientUrl(address)] as const);
  const network = dial(request, Object.fromEntries(others), onProblem);
  const transport = withLink(network, openLink(thread.ports.client, request.client, self), self);
  const servers = [self, ...others.map(([member]) => member)];
  const member = new ThreadedMember(
    { self, servers, transport, clock: systemClock, leaseMs, zone, onProblem },
    thread,
    openBridge(thread.ports.transport, {
      self,
      maxMessageBytes,
      dropped: () => thread.state.dropped,
    }),
  );
  // With TLS, the token must never be sent in plain text.
  const scheme = tls ? /^wss:[/][/]/i : /^wss?:[/][/]/i;
  followMembers({
    transport: {
      channel: transport.channel,
      setNode: (node, url) => node === self || network?.setNode?.(node, url),
      removeNode: (node) => network?.removeNode?.(node),
    },
    given: new Map([[self, ''], ...others]),
    urlOf: (address) =>
      scheme.test(address) && URL.canParse(address) ? clientUrl(address) : undefined,
    onChange: (current) => member.setServers(current),
    onLeader: (leader) => member.setLeader(leader),
  });
  return member;
}

/** Undefined for a single member without a network. */
function dial(
  { client, options: { token, tls } }: OpenRequest,
  nodes: Readonly<Record<string, string>>,
  onProblem: (problem: string) => void,
): ClientTransport | undefined {
  if (token === undefined) return undefined;
  const ca = tls?.ca && readPem(readFile, 'ca', tls.ca, 'tls.ca', systemClock.now());
  return openClientTransport({
    self: client,
    nodes,
    token: [token].flat()[0]!,
    ...(ca && { ca }),
    onProblem: ({ code, reason, message }) => {
      // The member reports those that are down.
      const isDown = code === 'WS_TRANSPORT_NOT_CONNECTED' && reason === undefined;
      if (!isDown) onProblem(`the application's thread, as a client: ${message}`);
    },
  });
}
