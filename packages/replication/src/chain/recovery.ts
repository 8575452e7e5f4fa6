/**
 * Rebuilds the view from the nodes, after the authority or every member has lost its state.
 *
 * 1. Ask every known node for the state of its disk.
 * 2. Choose the source: a running member of the latest view, or else the most recent log.
 * 3. Write a view in which the source is the only member, and all earlier leases are revoked. The
 *    other nodes rejoin from standby, and set aside whatever the source lacks.
 *
 * Invariant: without `acceptDataLoss`, the source holds every acknowledged write. Each is on
 * `minNodes` disks, and fewer than that may be unreachable or empty.
 */

import { argument, arrayOf, flag, orAborted, text, word } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { NodeId, Requests } from '@ds/transport';
import { compareLogs } from '../log/epochs.ts';
import type { LogId } from '../log/replica-log.ts';
import { openRequests } from '../peer-requests.ts';
import { decodeCount, decodeLogId } from './heartbeats.ts';
import { awaitView } from './membership.ts';
import type { ChainNode } from './node.ts';
import { decodeMember, initialView, type Member, nodesOf, type View } from './view.ts';

/**
 * A recovery raises the epoch by this much, so that it does not reuse an epoch which only an
 * unreachable node or the lost authority has seen.
 */
const EPOCH_GAP = 1000;

/**
 * Whether `recoverView` may have run since this node's last log entry. If so, the node may hold
 * writes that the recovery lost, which it finds out only by rejoining. A recovery shows as a jump
 * of the epoch. The test is for half of `EPOCH_GAP`, because the recovery may have started from an
 * older epoch than this log's, while ordinary changes add only one epoch each.
 */
export function hasMissedRecovery({ view, log }: ChainNode): boolean {
  if (log.last.position === 0) return false;
  return view === undefined || view.epoch - log.last.epoch >= EPOCH_GAP / 2;
}

export interface NodeReport {
  readonly chain: string;
  readonly self: Member;
  /** The latest epoch in the node's view or log, and the nodes of that view. */
  readonly epoch: number;
  readonly nodes: readonly NodeId[];
  readonly isMember: boolean;
  readonly isLeased: boolean;
  /** Position 0 unless the node holds a consistent copy. */
  readonly last: LogId;
}

export function decodeNodeReport(plain: unknown): NodeReport {
  const { chain, self, epoch, nodes, isMember, isLeased, last } = plain as NodeReport;
  return {
    chain: argument('the chain', chain, text),
    self: decodeMember(self),
    epoch: decodeCount(epoch),
    nodes: argument('the nodes', nodes, arrayOf(word(128))),
    isMember: argument('isMember', isMember, flag),
    isLeased: argument('isLeased', isLeased, flag),
    last: decodeLogId(last),
  };
}

export class Recovery {
  readonly #node: ChainNode;
  readonly #requests: Requests<number, NodeReport>;

  constructor(node: ChainNode) {
    const name = `${node.settings.name}/recovery`;
    this.#node = node;
    this.#requests = openRequests(node.settings, name, decodeCount, decodeNodeReport);
    this.#requests.serve(() => this.#report());
  }

  async recoverView(acceptDataLoss: boolean, signal: AbortSignal | undefined): Promise<void> {
    const node = this.#node;
    const { authority } = node;
    const { self, cluster, viewKey, minNodes } = node.settings;
    node.checkOpen();
    const own = this.#report();
    if (own.chain === '' || !node.log.ready || (node.view && node.isWrongBootstrap(node.view))) {
      throw new KvError(
        'KV_REJECTED',
        `${self} holds no data; call recoverView on a node that does`,
      );
    }
    const stored = await orAborted(authority.peek(), signal);
    const view = stored?.view.chain === own.chain ? stored.view : undefined;
    // A chain whose members have not all started has committed nothing.
    if (stored && !view && stored.view.members.every(({ replica }) => replica !== '')) {
      const message = `the authority holds chain ${stored.view.chain} under ${viewKey}, not ${own.chain}; use another authority or viewKey, or delete that key if its chain is no longer used`;
      throw new KvError('KV_REJECTED', message);
    }

    const reports = await orAborted(this.#canvass(own, view), signal);
    const latest = reports.reduce((a, b) => (b.epoch > a.epoch ? b : a));
    const isViewIntact = view !== undefined && view.epoch >= latest.epoch && !authority.rejection;
    const serving = reports.find(({ isLeased, epoch }) => isLeased && epoch === latest.epoch);
    if (serving && view && view.epoch >= own.epoch && !authority.rejection) return;
    if (serving) {
      const message = `${serving.self.id} still holds a lease from an authority; give every node the same authority, and retry`;
      throw new KvError('KV_UNAVAILABLE', message);
    }
    const nodes = isViewIntact ? nodesOf(view) : latest.nodes;
    const copies = reports.filter(({ last }) => last.position > 0);
    const missing = nodes.filter((id) => !copies.some((copy) => copy.self.id === id));
    if (!acceptDataLoss && (isViewIntact || missing.length >= minNodes)) {
      const cause = isViewIntact
        ? `no member of [${view.members.map(({ id }) => id)}] is serving`
        : `[${missing}] are unreachable or empty`;
      const message = `${cause}, so acknowledged writes may be lost; start those nodes on their disks, or pass acceptDataLoss`;
      throw new KvError('KV_UNAVAILABLE', message);
    }

    const source = this.#chooseSource(copies.length > 0 ? copies : [own], latest.epoch).self;
    const epoch = Math.max(latest.epoch, view?.epoch ?? 0) + EPOCH_GAP;
    const leases = [...reports.map((each) => each.self), ...(view?.members ?? [])];
    const next: View = {
      ...initialView(cluster, own.chain, []),
      epoch,
      members: [source],
      standby: nodes.filter((id) => id !== source.id),
      revokedAt: epoch + 1,
      revokedMs: Math.max(...leases.map(({ leaseMs }) => leaseMs)),
    };
    const written = await orAborted(authority.replace(next, stored?.version), signal);
    if (written === undefined) {
      throw new KvError(
        'KV_CONFLICT',
        'the view changed during the recovery; see status(), and retry',
      );
    }
    await awaitView(node, written.view.epoch, signal, ({ revokedAt }) => revokedAt === 0);
  }

  /**
   * Chooses the node from which the chain is rebuilt. A running member of the latest view is
   * preferred to any other node, even one whose log seems longer, because it may still be
   * committing writes.
   */
  #chooseSource(copies: readonly NodeReport[], latestEpoch: number): NodeReport {
    const members = copies.filter(({ isMember, epoch }) => isMember && epoch === latestEpoch);
    const candidates = members.length > 0 ? members : copies;
    return candidates.reduce((a, b) => (compareLogs(b.last, a.last) > 0 ? b : a));
  }

  close(): void {
    this.#requests.close();
  }

  /** The reports of the reachable nodes of this chain. Also asks the nodes that they name. */
  async #canvass(own: NodeReport, view: View | undefined): Promise<NodeReport[]> {
    const { self, nodes, failureTimeoutMs } = this.#node.settings;
    const reports = [own];
    const asked = new Set([self]);
    const ask = async (id: NodeId): Promise<void> => {
      if (asked.has(id)) return;
      asked.add(id);
      // The caller counts a node without a report as missing.
      const report = await this.#requests
        .request(id, 0, { timeoutMs: failureTimeoutMs })
        .catch(() => undefined);
      if (report?.chain !== own.chain || report.self.id !== id) return;
      reports.push(report);
      await Promise.all(report.nodes.map(ask));
    };
    const listed = view ? nodesOf(view) : [];
    await Promise.all([...own.nodes, ...nodes, ...listed].map(ask));
    return reports;
  }

  #report(): NodeReport {
    const { view, log, authority, index, isLeased, self, knownNodes, knownEpoch } = this.#node;
    const hasCopy = log.ready && !log.isDisposable && !log.failure;
    return {
      chain: authority.chain ?? '',
      self,
      epoch: knownEpoch,
      nodes: knownNodes,
      isLeased,
      isMember: index >= 0 && view?.epoch === knownEpoch,
      last: hasCopy ? log.last : { epoch: 0, position: 0 },
    };
  }
}
