/**
 * Opens a member on a worker thread, where an application that blocks its event loop cannot stall it.
 *
 *     application's thread                       member's thread
 *       client ------------ client-link.ts -------> member <---> other members and clients
 *                           cross-thread-calls.ts, for what only a member can do
 *
 * The client sends the calls of a store straight to the replicas. It reaches those on other members
 * through member/clients/client-tunnel.ts.
 */
import { pathToFileURL } from 'node:url';
import { type Clock, systemClock } from '@ds/clock';
import { invokeSafely } from '@ds/internal';
import { warn } from '../../errors.ts';
import type { MemberHandle } from '../../interfaces/cluster.ts';
import type { AuditEntry } from '../../member/access/audit-log.ts';
import { CLIENT } from '../../member/clients/client-listener.ts';
import { followMembers } from '../../member/membership/member-discovery.ts';
import { CLOCK_TOLERANCE_MS, corrected } from '../../member/network/agreed-clock.ts';
import type { AnyOptions } from '../embedded/default-stack.ts';
import { type OpenRequest, processTimeMs } from './thread-protocol.ts';
import { ThreadedMember } from './threaded-member.ts';
import { openBridge } from './transport-bridge.ts';
import { MemberThread } from './worker-lifecycle.ts';

/** @param given options whose types have been checked */
export async function openThreaded(given: AnyOptions): Promise<MemberHandle> {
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

function refuseUnsupported(given: AnyOptions): void {
  if (given.transport !== undefined) {
    const remedy = 'export openTransport from a module, and pass thread: { module }';
    throw new TypeError(`openCluster: transport cannot be passed to another thread: ${remedy}`);
  }
  if (given.merges !== undefined) {
    const remedy = 'export merges from a module, and pass thread: { module }';
    throw new TypeError(`openCluster: merges cannot be passed to another thread: ${remedy}`);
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
  const { members, leaseMs, zone } = request.options;
  const { self } = thread.state.status;
  const names: string[] = Array.isArray(members) ? members : Object.keys(members ?? {});
  const servers = [...new Set([self, ...names])];
  const ends = { maxMessageBytes, dropped: () => thread.state.dropped };
  const transport = openBridge(thread.ports.client, {
    ...ends,
    self: request.client,
    connected: [self],
  });
  const clocks = { clock: systemClock, agreedClock: agreedClockOf(thread) };
  const member = new ThreadedMember(
    { self, servers, transport, ...clocks, leaseMs, zone, onProblem },
    thread,
    openBridge(thread.ports.transport, { ...ends, self }),
  );
  followMembers({
    transport,
    clock: systemClock,
    // The tunnel needs no addresses, so there is nothing to stop at the end.
    given: new Map(servers.map((server) => [server, ''])),
    urlOf: () => '',
    onChange: (current) => member.setServers(current),
    onLeader: (leader) => member.setLeader(leader),
  });
  return member;
}

const MAX_DOUBT_MS = 5_000;

/** The host's clock, with the correction that the member applies to it if it is wrong. */
function agreedClockOf(thread: MemberThread): Clock & { isInDoubt(): boolean } {
  let doubtEndsMs: number | undefined;
  return {
    isInDoubt() {
      const { certainOffsetMs = Number.NEGATIVE_INFINITY } = thread.state;
      // This thread may resume before the member's has noticed the jump.
      const hasJumped = Date.now() - processTimeMs() - certainOffsetMs > CLOCK_TOLERANCE_MS;
      // The doubt is bounded, because an application's tests may fake the date of this thread alone.
      doubtEndsMs = hasJumped ? (doubtEndsMs ?? processTimeMs() + MAX_DOUBT_MS) : undefined;
      return doubtEndsMs !== undefined && processTimeMs() < doubtEndsMs;
    },
    now: () => corrected(systemClock.now(), processTimeMs() + thread.state.agreedOffsetMs),
    monotonic: () => systemClock.monotonic(),
    setTimer: (delayMs, fire) => systemClock.setTimer(delayMs, fire),
  };
}
