/**
 * Decides when this node campaigns (on request, under a lock, in a handover or after a restart), and
 * when it gives way because of its disk.
 *
 * Invariant: one campaign or handover runs at a time, and only an operator's call forces one.
 */

import { KvError } from '@ds/kv';
import { hasCode } from '@ds/kv/internal';
import type { NodeId } from '@ds/transport';
import type { LeaderLock } from './api.ts';
import type { Candidacy, Election } from './election.ts';
import type { Leadership } from './leadership.ts';
import type { PromotionKind, Reply } from './messages.ts';
import type { Limit, LocalNode } from './node.ts';
import type { Reports } from './quorums.ts';

const FOREVER = Number.POSITIVE_INFINITY;

export class Failover {
  readonly #node: LocalNode;
  readonly #election: Election;
  #isResuming = false;
  #isYielding = false;
  /** The last leadership that ended in a handover. */
  #handedOver: Leadership | undefined;

  constructor(node: LocalNode, election: Election) {
    this.#node = node;
    this.#election = election;
  }

  async promote(force: boolean, limit: Limit): Promise<void> {
    const node = this.#node;
    await this.#exclusively(limit, async () => {
      const { leadership } = node;
      if (leadership?.promotion === 'manual' && !force) {
        const isConfirmed = leadership.confirm();
        const isLeading = () => leadership.isServing && isConfirmed();
        await node.pause(node.settings.silenceMs, limit, () => leadership.isOver || isLeading());
        if (isLeading()) return;
      }
      await this.#win({ promotion: 'manual', token: 0, force }, limit);
    });
  }

  /** Campaigns if this node was the last leader, by manual promotion, and has no successor. */
  async resume(): Promise<void> {
    const node = this.#node;
    const { self, quorums } = node.settings;
    if (this.#isResuming || node.isCampaigning || node.configuration.resumes !== self) return;
    this.#isResuming = true;
    try {
      const { promised } = node;
      const limit = node.limit(undefined);
      const reports = await this.#election.probe(limit);
      if (node.isCampaigning || node.leadership || node.promised !== promised) return;
      if ([...reports.values()].some(({ role }) => role !== 'follower')) return;
      if (quorums.mostRecent(reports)?.[1].resumes !== self) return;
      const candidacy = { promotion: 'manual', token: 0, force: false } as const;
      await this.#exclusively(limit, () => this.#election.campaign(reports, candidacy, limit));
    } catch (error) {
      // A peer's rejection explains more than the missing quorum that follows from it.
      if (!hasCode(node.error, 'KV_REJECTED')) node.fail(error);
    } finally {
      this.#isResuming = false;
    }
  }

  async lead({ token, signal }: LeaderLock): Promise<void> {
    const node = this.#node;
    const forever = { deadline: FOREVER, signal };
    node.check();
    try {
      for (;;) {
        const leadership = await this.#acquire(token, forever);
        if (leadership === undefined) break;
        await node.waiters.until(() => leadership.isOver, forever);
        if (this.#handedOver !== leadership) break;
      }
      // Keeps a caller that acquires the lock again in a loop from spinning.
      await node.pause(node.settings.tickMs, forever);
    } catch (error) {
      if (!signal.aborted && !node.closing.signal.aborted) throw error;
    } finally {
      if (node.leadership?.token === token) node.leadership.stepDown('the lock was released');
    }
  }

  async handOver(target: NodeId, limit: Limit): Promise<void> {
    const node = this.#node;
    await this.#exclusively(limit, async () => {
      const leadership = await node.leading('handOver', limit);
      if (!leadership.voters.includes(target)) {
        throw new RangeError(
          `handOver: the node must be one of the voters [${leadership.voters}], got '${target}'`,
        );
      }
      if (target === node.settings.self) return;
      const reports = await this.#election.probe(limit, true);
      const { quorums } = node.settings;
      const report = reports.get(target);
      if (!report?.ready || !report.voting || !quorums.elects(reports)) {
        throw node.unavailable(
          `${target} or an election quorum is unreachable or still catching up`,
        );
      }
      const isDrained = () =>
        leadership.pendingWrites === 0 &&
        Math.min(leadership.committed, leadership.synced(target)) >= node.log.last.position;
      if (!(await this.#resign(leadership, isDrained, `handover to ${target}`, limit, true))) {
        throw node.unavailable(`${target} did not catch up`);
      }
      const promotion = leadership.promotion === 'manual' ? 'manual' : 'appointed';
      let reply: Reply | undefined;
      void node
        .ask(target, ['take-over', leadership.epoch, promotion], node.settings.timeoutMs)
        .then((answer) => {
          reply = answer;
          node.waiters.wake();
        });
      await node.waiters.until(() => reply !== undefined, node.limit(limit.signal));
      if (reply?.[0] === 'done') return;
      throw new KvError(
        'KV_UNCERTAIN',
        `${target} did not confirm the handover (${reply?.[1] ?? 'timeout'}); no write is lost, see status() for the leader`,
      );
    });
  }

  /** The target's side of `handOver`. */
  async takeOver(epoch: number, promotion: PromotionKind): Promise<Reply> {
    const node = this.#node;
    const limit = node.limit(undefined);
    await this.#exclusively(limit, async () => {
      // A duplicate of the request finds the epoch over.
      if (node.promised === epoch) await this.#win({ promotion, token: 0, force: false }, limit);
    });
    return node.leadership ? ['done'] : ['declined', `epoch ${epoch} is over`, node.leader ?? null];
  }

  /**
   * Gives up the leadership of a node whose disk is full or hung, if other voters can replace it.
   * Otherwise it stays, since it can still serve reads and, unless it has stalled, deletes.
   */
  async yieldIfFull(): Promise<void> {
    const node = this.#node;
    const { leadership, settings } = node;
    if (!leadership || node.disk === 'ok' || this.#isYielding || node.isCampaigning) return;
    this.#isYielding = true;
    try {
      const limit = node.limit(undefined);
      const reports = await this.#election.probe(limit);
      const successors = this.#successors(reports);
      const [target] = successors.sort((a, b) => leadership.synced(b) - leadership.synced(a));
      if (target === undefined || leadership.isOver || reports.get(settings.self)!.disk === 'ok')
        return;
      await this.#exclusively(limit, async () => {
        // A stalled leader commits nothing more, so its pending writes are not awaited.
        const isDrained = () =>
          (leadership.pendingWrites === 0 || node.disk === 'stalled') &&
          leadership.synced(target) >= leadership.committed;
        if (!(await this.#resign(leadership, isDrained, 'the disk is full or hung', limit))) return;
        // Under a lock, `lead` now resolves, and the next holder campaigns.
        if (leadership.promotion !== 'manual') return;
        await node.ask(target, ['take-over', leadership.epoch, 'manual'], settings.timeoutMs);
      });
    } catch (error) {
      node.fail(error);
    } finally {
      this.#isYielding = false;
    }
  }

  /** The other voters with free space, if they can elect a leader and commit puts. Otherwise none. */
  #successors(reports: Reports): NodeId[] {
    const node = this.#node;
    const { self, quorums } = node.settings;
    const { voters } = node.configuration;
    const voting = voters.filter((id) => {
      const report = reports.get(id);
      return report?.ready && report.voting && report.disk !== 'stalled';
    });
    const healthy = voting.filter((id) => id !== self && reports.get(id)!.disk !== 'full');
    const canElect = voting.length >= quorums.election(voters.length);
    return canElect && healthy.length >= quorums.write(voters.length) ? healthy : [];
  }

  /** Holds back new writes, and steps down once `isDrained`. Resolves with whether it did. */
  async #resign(
    leadership: Leadership,
    isDrained: () => boolean,
    reason: string,
    limit: Limit,
    keepsLock = false,
  ): Promise<boolean> {
    const { waiters } = this.#node;
    leadership.isDraining = true;
    try {
      await waiters.until(() => leadership.isOver || isDrained(), limit);
      if (leadership.isOver || !isDrained()) return false;
      if (keepsLock) this.#handedOver = leadership;
      leadership.stepDown(reason);
      return true;
    } finally {
      leadership.isDraining = false;
      waiters.wake();
    }
  }

  /** Becomes the leader under a lock, or returns undefined if the lock should go to another node. */
  async #acquire(token: number, forever: Limit): Promise<Leadership | undefined> {
    const node = this.#node;
    const { tickMs, silenceMs } = node.settings;
    let campaignAt = node.limit(forever.signal, 0);
    for (;;) {
      await node.waiters.until(() => !node.isCampaigning, forever);
      const { leadership } = node;
      if (leadership && leadership.token > token) return undefined;
      if (leadership?.promotion === 'appointed')
        return Object.assign(leadership, { promotion: 'lock', token });
      const reports = await this.#election.probe(forever);
      const all = [...reports.values()];
      // This lock has expired, and its successor leads.
      if (all.some((report) => report.token > token)) return undefined;
      if (node.disk !== 'ok' && this.#successors(reports).length > 0) return undefined;
      // This node holds the leader's lock, but a handover may have made another node the leader.
      // While that node leads in the newest epoch, do not campaign: that would undo the handover.
      const latest = Math.max(...all.map(({ promised }) => promised));
      if (all.some(({ role, promised }) => role === 'appointed' && promised === latest)) {
        campaignAt = node.limit(forever.signal, silenceMs);
      } else if (node.isPast(campaignAt))
        return this.#campaignUnder(token, reports, forever.signal);
      await node.pause(tickMs, forever);
    }
  }

  async #campaignUnder(token: number, reports: Reports, signal: AbortSignal | undefined) {
    const node = this.#node;
    const limit = node.limit(signal);
    const candidacy = { promotion: 'lock', token, force: false } as const;
    try {
      return await this.#exclusively(limit, () =>
        this.#win(candidacy, limit, reports, node.limit(signal, node.settings.silenceMs)),
      );
    } catch (error) {
      if (!hasCode(error, 'KV_UNAVAILABLE', 'KV_REJECTED')) throw error;
      // Record a lost election as `KV_UNAVAILABLE`. If it were recorded as `KV_REJECTED`, this
      // node's reads and writes would start to fail with that error too.
      if (!hasCode(node.error, 'KV_REJECTED')) {
        node.fail(
          hasCode(error, 'KV_REJECTED') ? node.unavailable((error as Error).message) : error,
        );
      }
      return undefined;
    }
  }

  /** Campaigns repeatedly. No attempt begins after `retries` has expired. */
  async #win(
    candidacy: Candidacy,
    limit: Limit,
    probed?: Reports,
    retries = limit,
  ): Promise<Leadership> {
    const node = this.#node;
    const { tickMs, random } = node.settings;
    for (let reports = probed; ; reports = undefined) {
      try {
        reports ??= await this.#election.probe(limit, candidacy.force);
        return await this.#election.campaign(reports, candidacy, limit);
      } catch (error) {
        if (!hasCode(error, 'KV_UNAVAILABLE')) throw error;
        await node.pause(tickMs * random(), retries);
        if (node.isPast(retries)) throw error;
      }
    }
  }

  /** Runs one promotion or handover at a time. */
  async #exclusively<T>(limit: Limit, work: () => Promise<T>): Promise<T> {
    const node = this.#node;
    node.check();
    limit.signal?.throwIfAborted();
    while (node.isCampaigning) {
      if (!(await node.waiters.until(() => !node.isCampaigning, limit))) {
        throw node.unavailable('another promotion or handover is in progress');
      }
    }
    node.isCampaigning = true;
    try {
      return await work();
    } finally {
      node.isCampaigning = false;
      node.waiters.wake();
    }
  }
}
