/**
 * Promotion, for the candidate and for the voters.
 *
 * 1. Probe the voters. Without a quorum, stop before anything is fenced.
 * 2. Promise a new epoch, then collect durable promises from an election quorum of the configuration
 *    in the most recent log among them.
 * 3. Pull that log, which truncates a divergent tail.
 * 4. Append the epoch's first entry, and serve once it is on an election quorum.
 *
 * Invariant: unless it is forced, a new leader holds every entry that an election quorum or a
 * synchronous write quorum has synced.
 */
import { KvError } from '@ds/kv';
import type { NodeId } from '@ds/transport';
import type { Shipping } from '../log/shipping.ts';
import { FIRST_START } from '../recovery/founding.ts';
import type { Follower } from './follower.ts';
import { Leadership } from './leadership.ts';
import type { Command, PromotionKind, Reply, Report } from './messages.ts';
import type { Limit, LocalNode } from './node.ts';
import type { Reports } from './quorums.ts';

export interface Candidacy {
  readonly promotion: PromotionKind;
  /** The lock's token, which is the least acceptable epoch, or 0. */
  readonly token: number;
  readonly force: boolean;
}

export class Election {
  readonly #node: LocalNode;
  readonly #shipping: Shipping;
  readonly #follower: Follower;
  #promisedTo: { epoch: number; candidate: NodeId } | undefined;
  #pull: { epoch: number; done: Promise<unknown> } | undefined;

  constructor(node: LocalNode, shipping: Shipping, follower: Follower) {
    this.#node = node;
    this.#shipping = shipping;
    this.#follower = follower;
  }

  /**
   * The reports of the reachable voters. Once there is a quorum, a slow voter gets one more tick.
   * It gets the request's whole timeout if `waitsForAll`, or if a voter in the quorum may have been
   * restored from a backup, because the slow voter may then have the only copy of committed entries.
   * A disconnected voter is never awaited.
   */
  async probe(limit: Limit, waitsForAll = false): Promise<Reports> {
    const node = this.#node;
    const { reports, isComplete, isQuorum } = this.#canvass(node.report(), () => ['probe']);
    const isReliable = () => ![...reports.values()].some(({ mayBeRestored }) => mayBeRestored);
    const isEnough = () => !waitsForAll && isQuorum() && isReliable();
    await node.waiters.until(() => isComplete() || isEnough(), limit);
    await node.pause(node.settings.tickMs, limit, isComplete);
    return new Map(reports);
  }

  /** One attempt, given the result of `probe`. @throws {KvError} `KV_UNAVAILABLE` if it fails */
  async campaign(probed: Reports, candidacy: Candidacy, limit: Limit): Promise<Leadership> {
    const node = this.#node;
    const { self, quorums } = node.settings;
    const { force } = candidacy;
    if (node.disk === 'stalled') throw node.unavailable(`the disk of ${self} is full or hung`);
    const expected = this.#choose(probed, force);
    const isNew = expected.best.position === 0;
    const epoch = Math.max(candidacy.token, node.promised + 1, node.highestSeen + 1);
    const founder = (id: NodeId) => (isNew ? (probed.get(id)?.replicaId ?? null) : null);
    const checkEpoch = (): void => {
      if (node.promised !== epoch || node.leader !== undefined) {
        throw node.unavailable(`another candidate overtook ${self} in epoch ${epoch}`);
      }
    };

    const own = await this.prepare(self, epoch, force ? node.log.replicaId : founder(self));
    checkEpoch();
    if (own[0] !== 'report') throw node.unavailable(`${self} could not promise epoch ${epoch}`);
    const canvass = this.#canvass(own[1], (id) => ['prepare', epoch, founder(id)]);
    // A quorum alone is not enough: it may include a voter that was restored from a backup and has
    // forgotten entries. So also wait for the voter whose log was the most recent in the probe.
    const isDecided = () => canvass.isQuorum() && canvass.reports.has(expected.source);
    await node.waiters.until(() => canvass.isComplete() || isDecided(), limit);
    checkEpoch();
    const reports = new Map(canvass.reports);
    // A forced promotion drops the voters that did not promise. One that answered the probe is
    // running and must not be dropped, so fail this attempt instead.
    if (force && !quorums.elects(reports) && [...probed.keys()].some((id) => !reports.has(id))) {
      throw node.unavailable(`a reachable voter did not promise epoch ${epoch}`);
    }
    const { source, best, voters } = this.#choose(reports, force);
    if (source !== self) await this.adopt(source, best, epoch, limit);
    checkEpoch();
    limit.signal?.throwIfAborted();

    const leadership = new Leadership(node, this.#shipping, { ...candidacy, voters });
    node.leadership = leadership;
    node.setLeader(self);
    if (
      !(await node.waiters.until(() => leadership.isServing || leadership.isOver, limit)) ||
      leadership.isOver
    ) {
      const cause = `epoch ${epoch} did not reach a quorum of [${voters}]`;
      if (leadership.isOver) throw node.unavailable(cause);
      const remedy = `${self} leads once they have caught up, so check status() before you retry`;
      throw new KvError('KV_UNAVAILABLE', `${cause} in time; ${remedy}`, { leaderHint: self });
    }
    return leadership;
  }

  /** Makes this node's log equal to that of `source`. */
  async adopt(source: NodeId, best: Report, epoch: number, limit: Limit): Promise<void> {
    const node = this.#node;
    const { log, settings } = node;
    let isAnswered = false;
    this.#follower.source = source;
    try {
      void node.ask(source, ['pull', epoch], settings.timeoutMs).then(() => {
        isAnswered = true;
        node.waiters.wake();
      });
      await node.waiters.until(() => isAnswered || node.promised !== epoch, limit);
    } finally {
      this.#follower.source = undefined;
    }
    await this.#shipping.idle();
    if (!log.ready || log.last.epoch !== best.epoch || log.last.position !== best.position) {
      throw node.unavailable(`${settings.self} has not yet copied the log of ${source}`);
    }
  }

  /**
   * A voter's side of step 2: durably promises to ignore leaders of earlier epochs, and then
   * reports the state of its log, which those leaders can no longer change.
   */
  async prepare(candidate: NodeId, epoch: number, founder: string | null): Promise<Reply> {
    const node = this.#node;
    const isRepeated =
      this.#promisedTo?.epoch === epoch && this.#promisedTo.candidate === candidate;
    if (node.disk === 'stalled')
      return ['declined', 'the disk is full or hung', node.leader ?? null];
    if (epoch > node.promised || isRepeated) {
      this.#promisedTo = { epoch, candidate };
      let isDurable = false;
      const promising = this.#promise(epoch, founder).then(() => (isDurable = true));
      await Promise.race([promising, this.#stalled(promising)]);
      if (isDurable && node.promised === epoch) return ['report', node.report()];
    }
    return ['declined', `epoch ${node.promised} is already promised`, node.leader ?? null];
  }

  /** The source's side of step 3. */
  async serveLog(candidate: NodeId, epoch: number): Promise<Reply> {
    const node = this.#node;
    const isOver = () => node.promised !== epoch || node.leader !== undefined;
    if (isOver() || !node.log.ready) return ['declined', `epoch ${epoch} is decided`, null];
    if (this.#pull?.epoch !== epoch) {
      const feed = this.#shipping.feed(candidate, epoch, { onProgress: () => node.waiters.wake() });
      const isCopied = () => feed.state === 'streaming' && feed.durable >= node.log.last.position;
      const copied = node.waiters.until(() => isOver() || isCopied(), node.limit(undefined));
      this.#pull = { epoch, done: copied.finally(() => feed.stop()) };
    }
    await this.#pull.done;
    return ['done'];
  }

  async #promise(epoch: number, founder: string | null): Promise<void> {
    const node = this.#node;
    await node.promise(epoch, node.voting || founder === node.log.replicaId);
    await this.#shipping.idle();
    await node.log.sync();
  }

  /** Resolves if the disk stalls before `work` settles, so that no candidate waits for space. */
  #stalled(work: Promise<unknown>): Promise<void> {
    const { log } = this.#node;
    return new Promise((resolve) => {
      const stop = log.onChange(() => log.isStalled && resolve());
      work.then(stop, stop);
    });
  }

  /** The log to adopt and the voters of the new epoch. Throws unless this node may lead. */
  #choose(reports: Reports, force: boolean) {
    const node = this.#node;
    const { self, quorums } = node.settings;
    const all = [...reports.values()];
    if (new Set(all.map(({ history }) => history).filter(Boolean)).size > 1) {
      throw new KvError(
        'KV_REJECTED',
        `[${[...reports.keys()]}] hold different histories; restart the foreign node on an empty store`,
      );
    }
    const [source, best] = quorums.mostRecent(reports) ?? [];
    if (
      source === undefined ||
      best === undefined ||
      (best.position === 0 && all.some(({ ready }) => !ready))
    ) {
      throw node.unavailable('no reachable replica holds a complete copy of the data');
    }
    let { voters } = best;
    if (best.position === 0 && all.some((each) => `${each.voters}` !== `${voters}`)) {
      throw new KvError(
        'KV_REJECTED',
        `the nodes of a new cluster list different replicas; give each the list [${voters}]`,
      );
    }
    if (!force && !voters.includes(self)) {
      throw new KvError(
        'KV_REJECTED',
        `${self} is a read replica; add it to [${voters}] with setReplicas first`,
      );
    }
    if (!force && best.position === 0 && !node.settings.bootstrap) {
      throw node.unavailable(`no reachable voter has data; ${FIRST_START}`);
    }
    if (!force && best.position > 0 && !node.voting) {
      throw node.unavailable(`${self} started on an empty store and has not caught up`);
    }
    if (quorums.elects(reports) && voters.includes(self)) return { source, best, voters };
    if (!force) {
      const missing = voters.filter((id) =>
        best.position === 0 ? !reports.has(id) : !quorums.counts(reports.get(id), best),
      );
      throw node.unavailable(`no election quorum among [${voters}], without [${missing}]`);
    }
    voters = [...new Set([self, ...voters.filter((id) => reports.has(id))])].sort();
    return { source, best, voters };
  }

  /** Asks the voters of this node's configuration, and of each more recent one that is reported. */
  #canvass(own: Report, command: (id: NodeId) => Command) {
    const node = this.#node;
    const { self, quorums } = node.settings;
    const reports = new Map([[self, own]]);
    const asked = new Set([self]);
    let pending = 0;
    const askVoters = (): void => {
      for (const id of (quorums.mostRecent(reports)?.[1] ?? own).voters) {
        if (asked.has(id)) continue;
        asked.add(id);
        pending += 1;
        void node.ask(id, command(id)).then((reply) => {
          pending -= 1;
          if (reply[0] === 'report') reports.set(id, reply[1]);
          askVoters();
          node.waiters.wake();
        });
      }
    };
    askVoters();
    return { reports, isComplete: () => pending === 0, isQuorum: () => quorums.elects(reports) };
  }
}
