/**
 * Decides whose entries this node accepts, and lets followers attach to a leader.
 *
 * A node accepts entries only from a leader to which it has attached. A voter that starts empty may
 * have lost its disk, and with it a promise to a candidate of a later epoch. That candidate would
 * still remember the epoch, because it promises it to itself before it asks others. So the leader
 * admits an empty voter only after every other voter has reported that it knows no later epoch. The
 * voter counts in elections again once it has the leader's log up to that moment.
 *
 * Invariant: a node counts in elections only if its disk has every promise that could still matter.
 */
import type { NodeId } from '@ds/transport';
import type { Reply } from './messages.ts';
import type { LocalNode } from './node.ts';

const MAX_FEEDS = 256;

export class Follower {
  /** The node from which a candidate is pulling the most recent log. */
  source: NodeId | undefined;
  readonly #node: LocalNode;
  readonly #attaching = new Map<NodeId, Promise<void>>();
  #admission: { epoch: number; position: number } | undefined;

  constructor(node: LocalNode) {
    this.#node = node;
  }

  /** The fence of log shipping. */
  accepts(from: NodeId, epoch: number): boolean | Promise<boolean> {
    const node = this.#node;
    const isKnown = () => epoch === node.promised && (from === node.leader || from === this.source);
    if (epoch < node.promised || isKnown()) return isKnown();
    return this.attach(from).then(isKnown);
  }

  /** Whether no leader or candidate has been heard for several heartbeats. */
  get isOrphaned(): boolean {
    const { settings, heardAt } = this.#node;
    return settings.clock.monotonic() - heardAt > 3 * settings.tickMs;
  }

  /** Looks for the leader, or asks it for admission as a voter. */
  tick(): void {
    const { settings, leader, configuration } = this.#node;
    this.reportFullDisk();
    if (leader !== undefined && !this.isOrphaned) {
      if (this.#needsAdmission()) void this.attach(leader);
      return;
    }
    const known = new Set([...configuration.voters, ...settings.replicas, leader ?? settings.self]);
    for (const id of known) void this.attach(id, true);
  }

  /** Lets the leader refuse puts that too few voters could store. */
  reportFullDisk(): void {
    const { leader, log, leadership } = this.#node;
    if (log.isFull && leader !== undefined && !leadership)
      void this.#node.ask(leader, ['disk-full']);
  }

  /** Called when the log has changed. */
  progress(): void {
    const node = this.#node;
    const { log, leader } = node;
    if (node.voting) return;
    const admission = this.#admission;
    if (
      admission &&
      log.ready &&
      log.last.epoch >= admission.epoch &&
      log.durable >= admission.position
    ) {
      node.promise(node.promised, true).catch((error) => node.fail(error));
    } else if (
      leader !== undefined &&
      log.metaPosition === log.last.position &&
      this.#needsAdmission()
    ) {
      void this.attach(leader);
    }
  }

  /** Follows `peer` if it is the leader of a current epoch. Never rejects. */
  attach(peer: NodeId, followsHint = false): Promise<void> {
    const node = this.#node;
    if (peer === node.settings.self) return Promise.resolve();
    const attaching =
      this.#attaching.get(peer) ??
      this.#attach(peer, followsHint)
        .catch((error) => node.fail(error))
        .finally(() => this.#attaching.delete(peer));
    this.#attaching.set(peer, attaching);
    return attaching;
  }

  /** The leader's side of `attach`. */
  async admit(from: NodeId, promised: number, voting: boolean): Promise<Reply> {
    const node = this.#node;
    const { leadership, log } = node;
    const decline = (reason: string): Reply => ['declined', reason, node.leader ?? null];
    if (leadership && promised > leadership.epoch) leadership.fenced(from, promised);
    if (leadership === undefined || leadership.isOver) return decline('not the leader');
    const isVoter = leadership.voters.includes(from);
    const isUnknownVoter = isVoter && !voting;
    if (isUnknownVoter && !(await this.isLatestEpoch(leadership.epoch, from))) {
      return decline('a voter on an empty store is admitted when all other voters are reachable');
    }
    if (leadership.isOver) return decline('not the leader');
    if (!leadership.feeds.has(from) && leadership.feeds.size >= MAX_FEEDS) {
      return ['rejected', `the leader feeds ${MAX_FEEDS} replicas; stop one before adding ${from}`];
    }
    leadership.feed(from);
    return ['attached', leadership.epoch, isUnknownVoter ? log.last.position : 0];
  }

  /**
   * On the leader: prepares a read replica for becoming a voter. Resolves with its replica id (the
   * id of its disk) once it may count in elections, and otherwise with undefined, after which the
   * caller tries again. Unlike for a wiped voter, the other voters need not be asked. The
   * configuration that adds the node records this id, so promises made by its earlier disks do not
   * count.
   */
  async offerAdmission(id: NodeId, epoch: number): Promise<string | undefined> {
    const node = this.#node;
    const reply = await node.ask(id, ['probe']);
    if (reply[0] !== 'report') return undefined;
    if (!reply[1].voting && node.promised === epoch) {
      await node.ask(id, ['admit', epoch, node.log.last.position, reply[1].replicaId]);
    }
    return reply[1].voting ? reply[1].replicaId : undefined;
  }

  /** The replica id keeps a delayed offer from admitting a disk that was wiped since. */
  acceptAdmission(epoch: number, position: number, replicaId: string): Reply {
    const node = this.#node;
    if (epoch !== node.promised || replicaId !== node.log.replicaId) {
      return ['declined', 'the offer is out of date', node.leader ?? null];
    }
    if (this.#admission?.epoch !== epoch) this.#admission = { epoch, position };
    this.progress();
    return ['done'];
  }

  /** Whether no voter except `excluded` has promised an epoch after `epoch`. */
  async isLatestEpoch(epoch: number, excluded: NodeId): Promise<boolean> {
    const node = this.#node;
    const others = node.configuration.voters.filter(
      (id) => id !== excluded && id !== node.settings.self,
    );
    const replies = await Promise.all(others.map((id) => node.ask(id, ['probe'])));
    return replies.every((reply) => reply[0] === 'report' && reply[1].promised <= epoch);
  }

  #needsAdmission(): boolean {
    const { voting, configuration, settings, promised, hasData } = this.#node;
    if (voting || !hasData || this.#admission?.epoch === promised) return false;
    return configuration.voters.includes(settings.self);
  }

  async #attach(peer: NodeId, followsHint: boolean): Promise<void> {
    const node = this.#node;
    const reply = await node.ask(
      peer,
      ['attach', node.promised, node.voting],
      2 * node.settings.silenceMs,
    );
    // The peer may have been given another disk since.
    if (reply[0] !== 'rejected' && node.installation.isForeign(peer)) await node.identify(peer);
    if (reply[0] === 'declined') {
      if (reply[2] === peer) node.installation.noteData();
      if (node.leader === peer && reply[1] === 'not the leader') node.setLeader(undefined);
      if (followsHint && reply[2] !== null && reply[2] !== peer) void this.attach(reply[2]);
    }
    if (reply[0] !== 'attached') return;
    const [, epoch, position] = reply;
    // Do not wait until the promise is durable. The log writes it before any entry of the new epoch
    // anyway, and a node whose disk is full would otherwise never learn to which leader to forward
    // its calls.
    node.promise(epoch).catch((error) => node.fail(error));
    if (node.promised !== epoch) return;
    // Only a forced promotion can give one epoch two leaders. Neither would fence the other.
    node.leadership?.stepDown(`${peer} also leads epoch ${epoch}`);
    node.setLeader(peer);
    if (position === 0 || this.#admission?.epoch === epoch) return;
    this.#admission = { epoch, position };
    this.progress();
  }
}
