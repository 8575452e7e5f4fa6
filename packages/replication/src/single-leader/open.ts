/** A single-leader store: connects the roles of a node to its log and to the ports. */

import type { Timer } from '@ds/clock';
import {
  argument,
  checkOptions,
  flag,
  integer,
  object,
  signal as signalKind,
  word,
} from '@ds/internal';
import { createKv, type Guarantees, KvError } from '@ds/kv';
import type { WithTypedView } from '@ds/storage';
import type { NodeId } from '@ds/transport';
import { checkMessageSize, limitsOf } from '../log/limits.ts';
import { logMethods } from '../log/log-store.ts';
import { diskFull, problemsOfLog } from '../log/problems.ts';
import { openReplicaLog } from '../log/replica-log.ts';
import { Shipping } from '../log/shipping.ts';
import { reportIfWaiting } from '../recovery/founding.ts';
import type {
  LeaderLock,
  OperationOptions,
  PromoteOptions,
  SingleLeader,
  SingleLeaderOptions,
  SingleLeaderStatus,
} from './api.ts';
import { Calls } from './calls.ts';
import { Election } from './election.ts';
import { Failover } from './failover.ts';
import { Follower } from './follower.ts';
import { Maintenance } from './maintenance.ts';
import { Membership } from './membership.ts';
import { decodeCommand, type Reply, type Request } from './messages.ts';
import { LocalNode } from './node.ts';
import { checkVoters, settingsOf } from './options.ts';

/** Leaves room for the epochs that follow a token. */
const MAX_TOKEN = 2 ** 52;
const SIGNAL = { signal: signalKind };

/**
 * Opens this node's replica. Resolves without waiting for peers; calls wait for them instead.
 *
 * @example
 * ```ts
 * const bootstrap = process.argv.includes('--init');
 * const shop = { cluster: 'shop', replicas: ['a', 'b', 'c'], leader: 'a', bootstrap };
 * await using db = await openSingleLeader({ ...shop, transport, store });
 * await db.put('cart', 'milk'); // on any node
 * ```
 */
export async function openSingleLeader(
  options: WithTypedView<SingleLeaderOptions>,
): Promise<SingleLeader> {
  const settings = settingsOf(options);
  const { cluster, transport, store, clock, quorums, tickMs } = settings;
  // Rejects a transport with small messages before the store is modified.
  checkMessageSize(transport);
  const log = await openReplicaLog({ ...settings, kind: 'single-leader' });
  let node: LocalNode;
  let limits: ReturnType<typeof limitsOf>;
  try {
    limits = limitsOf(transport, log);
    node = new LocalNode(settings, log);
  } catch (error) {
    await log.close();
    throw error;
  }
  const follower = new Follower(node);
  const shipping = new Shipping({
    ...settings,
    log,
    heartbeatIntervalMs: tickMs,
    timeoutMs: settings.silenceMs,
    accepts: (from, epoch) => follower.accepts(from, epoch),
    epoch: () => node.promised,
    beforeChunk: () => node.recordDiscardedLog(),
    onCaughtUp: () => node.caughtUp(),
    onReceive() {
      node.heardAt = clock.monotonic();
    },
  });
  const election = new Election(node, shipping, follower);
  const failover = new Failover(node, election);
  const membership = new Membership(node, follower);
  const maintenance = new Maintenance(node);
  const calls = new Calls(node);

  node.requests.serve(async (from: NodeId, request: Request): Promise<Reply> => {
    node.check();
    const objection = node.objection(from, request);
    // Record the sender's installation id only if the request has one. A request without it does
    // not prove that the sender is empty, because `identify` always omits it.
    if (request[1] === cluster && request[3] !== null) node.installation.observe(from, request[3]);
    if (objection !== undefined) return ['rejected', objection];
    const command = decodeCommand(request[4]);
    switch (command[0]) {
      case 'probe':
        return ['report', node.report()];
      case 'prepare':
        return election.prepare(from, command[1], command[2]);
      case 'pull':
        return election.serveLog(from, command[1]);
      case 'attach':
        return follower.admit(from, command[1], command[2]);
      case 'admit':
        return follower.acceptAdmission(command[1], command[2], command[3]);
      case 'disk-full':
        node.leadership?.noteFullDisk(from);
        return ['done'];
      case 'take-over':
        return failover.takeOver(command[1], command[2]);
    }
  });

  let { durable, committed, isFull } = log;
  const stopListening = log.onChange(() => {
    if (log.failure) node.leadership?.stepDown(log.failure.message);
    else if (node.leadership) node.leadership.advance();
    else follower.progress();
    // Do not wake the waiting calls just because the leader appended an entry. That satisfies none
    // of them, and checking them all on each append would take quadratic time.
    const hasAdvanced = log.durable !== durable || log.committed !== committed;
    if (hasAdvanced || !node.leadership || log.failure) node.waiters.wake();
    if (log.isFull && !isFull) follower.reportFullDisk();
    ({ durable, committed, isFull } = log);
  });
  let timer: Timer | undefined;
  const tick = (): void => {
    if (log.failure || node.requests.isClosed()) return;
    timer = clock.setTimer(tickMs, tick);
    node.watchDisk();
    maintenance.tick();
    if (node.leadership) {
      node.leadership.tick();
      void failover.yieldIfFull();
    } else if (!node.isCampaigning) {
      follower.tick();
      if (follower.isOrphaned) void failover.resume();
    }
  };
  timer = clock.setTimer(0, tick);
  // A read replica always starts empty, and founds nothing.
  const isEmptyVoter = log.last.position === 0 && settings.replicas.includes(settings.self);
  if (isEmptyVoter) reportIfWaiting(settings, settings.self, cluster);

  const isAsynchronous = quorums.mode === 'asynchronous';
  const guarantees: Guarantees = {
    reads: isAsynchronous ? ['session', 'stale'] : ['linearizable', 'session', 'stale'],
    causalReads: true,
    consistentPrefix: true,
    acks: isAsynchronous ? ['one'] : ['quorum', 'all'],
    atomic: 'store',
    conflicts: 'none',
    conditions: true,
    watch: true,
    ...limits,
    ...(isAsynchronous && { lossyFailover: true }),
  };
  const kv = createKv({
    namespace: cluster,
    guarantees,
    ...calls.backend(true),
    watch: (prefix, signal) => log.watch(prefix, signal),
    snapshot: (call) => calls.snapshot(call),
    async health() {
      const { bytes, freeBytes } = store.status();
      return { usedBytes: bytes, freeBytes: log.isFull ? 0 : freeBytes };
    },
    async close() {
      node.closing.abort(new KvError('KV_CLOSED', 'the store is closed'));
      timer?.cancel();
      stopListening();
      node.leadership?.stepDown('the store was closed');
      node.waiters.close(node.closing.signal.reason);
      node.requests.close();
      calls.forwarding.close();
      shipping.close();
      await log.close();
    },
  });
  const limitOf = (call: string, given: OperationOptions = {}) =>
    node.limit(checkOptions(call, given, SIGNAL).signal);

  return Object.assign(kv, {
    async promote(given: PromoteOptions = {}) {
      const { force = false, signal } = checkOptions('promote', given, { ...SIGNAL, force: flag });
      await failover.promote(force, node.limit(signal));
    },
    async lead(lock: LeaderLock) {
      argument('lead: the lock', lock, object<LeaderLock>('a lock, { token, signal }'));
      const token = argument('lead: token', lock.token, integer(1, MAX_TOKEN));
      await failover.lead({ token, signal: argument('lead: signal', lock.signal, signalKind) });
    },
    async handOver(target: NodeId, given?: OperationOptions) {
      await failover.handOver(
        argument('handOver: the node', target, word(256)),
        limitOf('handOver', given),
      );
    },
    async setReplicas(nodes: readonly NodeId[], given?: OperationOptions) {
      const voters = checkVoters(
        'setReplicas: the nodes',
        nodes,
        Math.min(quorums.writeQuorum ?? 1, node.configuration.voters.length),
      );
      await membership.setReplicas(voters, limitOf('setReplicas', given));
    },
    async cancelReplicaChange(given?: OperationOptions) {
      return membership.cancel(limitOf('cancelReplicaChange', given));
    },
    ...logMethods(log, node.closing.signal),
    status: () => statusOf(node, shipping),
  });
}

function statusOf(node: LocalNode, shipping: Shipping): SingleLeaderStatus {
  const { log, leadership, leader, voting } = node;
  const replicas = [...node.configuration.voters];
  let role: SingleLeaderStatus['role'] = node.hasData ? 'follower' : 'bootstrapping';
  if (leadership || node.isCampaigning) role = leadership?.isServing ? 'leader' : 'candidate';
  const feeds = [...(leadership?.feeds.values() ?? [])];
  return {
    role,
    leader,
    replicas,
    installationId: log.history,
    epoch: node.promised,
    position: log.last.position,
    committed: log.committed,
    voting: voting && replicas.includes(node.settings.self),
    followers: feeds.map(({ peer, state, lag, error }) => ({ id: peer, state, lag, error })),
    lostWrites: log.lostCount,
    error: log.failure ?? node.error ?? shipping.error,
    problems: [
      ...node.installation.problems(),
      ...problemsOfLog(log),
      ...(leadership?.fullPeers() ?? []).map((id) => diskFull(id)),
    ],
  };
}
