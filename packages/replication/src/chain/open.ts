/** A chain node's public surface: the `Kv`, membership changes and status. */

import { argument, checkOptions, flag, signal as signalKind, word } from '@ds/internal';
import { createKv } from '@ds/kv';
import type { WithTypedView } from '@ds/storage';
import type { NodeId } from '@ds/transport';
import { checkMessageSize, limitsOf } from '../log/limits.ts';
import { logMethods } from '../log/log-store.ts';
import { openReplicaLog } from '../log/replica-log.ts';
import { Calls } from './calls.ts';
import type { Chain, ChainStatus, RecoverViewOptions } from './chain.ts';
import { addNode, cancelAddNode, removeNode } from './membership.ts';
import { ChainNode } from './node.ts';
import { type ChainOptions, settingsOf } from './options.ts';
import { problemsOf } from './problems.ts';
import { hasMissedRecovery, Recovery } from './recovery.ts';

interface ChangeOptions {
  readonly signal?: AbortSignal;
}

/**
 * Opens this node's replica. Resolves without waiting for peers or the authority.
 *
 * @example
 * ```ts
 * const nodes = ['a', 'b', 'c']; // head first
 * await using kv = await openChain({ cluster: 'shop', authority, nodes, transport, store });
 * await kv.put('stock', '7');
 * ```
 */
export async function openChain(options: WithTypedView<ChainOptions>): Promise<Chain> {
  const settings = settingsOf(options);
  const { store, transport } = settings;
  // Rejects a transport with small messages before the store is modified.
  checkMessageSize(transport);
  let node!: ChainNode;
  const log = await openReplicaLog({
    ...settings,
    kind: 'chain',
    isUnacknowledged: (epoch) => node.isUnacknowledged(epoch),
  });
  let recovery: Recovery;
  let calls: Calls;
  try {
    node = new ChainNode(settings, log);
    calls = new Calls(node);
    recovery = new Recovery(node);
  } catch (error) {
    node?.close();
    await log.close();
    throw error;
  }
  node.start();
  const kv = createKv({
    namespace: settings.cluster,
    guarantees: {
      reads: ['linearizable', 'session', 'stale'],
      causalReads: true,
      consistentPrefix: true,
      acks: ['all'],
      atomic: 'store',
      conflicts: 'none',
      conditions: true,
      watch: true,
      ...limitsOf(transport, log),
    },
    get: (key, call) => calls.get(key, call),
    range: (page, call) => calls.range(page, call),
    write: (writes, call) => calls.write(writes, call),
    watch: (prefix, signal) => log.watch(prefix, signal),
    snapshot: (call) => calls.snapshot(call),
    async health() {
      const { bytes, freeBytes } = store.status();
      return { usedBytes: bytes, freeBytes: log.isFull ? 0 : freeBytes };
    },
    async close() {
      node.close();
      calls.close();
      recovery.close();
      await log.close();
    },
  });

  return Object.assign(kv, {
    async addNode(id: NodeId, options?: ChangeOptions) {
      await addNode(node, idOf('addNode', id), signalOf('addNode', options));
    },
    async cancelAddNode(id: NodeId, options?: ChangeOptions) {
      return cancelAddNode(node, idOf('cancelAddNode', id), signalOf('cancelAddNode', options));
    },
    async removeNode(id: NodeId, options?: ChangeOptions) {
      await removeNode(node, idOf('removeNode', id), signalOf('removeNode', options));
    },
    async recoverView(options: RecoverViewOptions = {}) {
      const fields = { signal: signalKind, acceptDataLoss: flag };
      const { acceptDataLoss = false, signal } = checkOptions('recoverView', options, fields);
      await recovery.recoverView(acceptDataLoss, signal);
    },
    ...logMethods(log, node.closing.signal),
    status(): ChainStatus {
      const { view, role, error } = node;
      return {
        role,
        installationId: node.authority.chain,
        epoch: view?.epoch ?? 0,
        nodes: view?.members.map(({ id }) => id) ?? [],
        standby: [...(view?.standby ?? [])],
        reconfiguring: view !== undefined && view.revokedAt > 0,
        leased: node.isLeased,
        position: log.last.position,
        committed: log.committed,
        cleanReads: calls.cleanReads,
        dirtyReads: calls.dirtyReads,
        error,
        lostWrites: log.lostCount,
        mayHoldLostWrites: hasMissedRecovery(node),
        problems: problemsOf(node),
      };
    },
  });
}

function idOf(call: string, id: NodeId): NodeId {
  return argument(`${call}: the id`, id, word(128));
}

function signalOf(call: string, options: ChangeOptions = {}): AbortSignal | undefined {
  return checkOptions(call, options, { signal: signalKind }).signal;
}
