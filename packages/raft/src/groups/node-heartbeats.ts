/**
 * One heartbeat per pair of nodes for all their idle groups (core/quiescence.ts).
 *
 * Each interval, a node lists for every peer a claim for each idle group that it leads and the peer
 * follows. A list gets a new version when it changes, and travels only when the peer asks for it:
 *
 *     heartbeat   [0, version]
 *     unknown     [1, version]                                   the peer lacks that list
 *     list        [2, version, (name, group id, term, index) ...]
 *     response    [3, version, position ...]                     the claims that the peer rejects
 *
 * The peer checks every claim of the list against its own member each time. So a member that closes,
 * fails or restarts on either side drops out within one interval, while its node stays up.
 *
 * Invariant: a version names one list, also across restarts, because the first is random.
 * Cost: two messages of constant size per interval and direction, and O(groups) checks.
 */
import type { Clock, Timer } from '@ds/clock';
import { crc32 } from '@ds/storage/internal';
import { type Channel, type NodeId, type Transport, TransportError } from '@ds/transport';
import { isCount } from '../counts.ts';
import type { RaftDriver } from '../driver/driver.ts';

export interface NodeHeartbeatsOptions {
  readonly transport: Transport;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly random: () => number;
  /** The delay until the next heartbeat. */
  readonly intervalMs: number;
  /** How long a response counts as a response of each group. */
  readonly validMs: number;
}

export interface Claim {
  readonly name: string;
  /** The random id of the group, which tells it from another of the same name. */
  readonly group: number;
  readonly term: number;
  readonly index: number;
}

export interface ClaimList {
  readonly version: number;
  readonly claims: readonly Claim[];
}

export type NodeMessage =
  | { readonly kind: 'heartbeat' | 'unknown'; readonly version: number }
  | ({ readonly kind: 'list' } & ClaimList)
  | { readonly kind: 'response'; readonly version: number; readonly rejected: readonly number[] };

const HEARTBEAT = 0;
const UNKNOWN = 1;
const LIST = 2;
const RESPONSE = 3;
const CLAIM_FIELDS = 4;
/** An upper bound for the longest name and three numbers. */
const CLAIM_BYTES = 96;

export class NodeHeartbeats {
  readonly #options: NodeHeartbeatsOptions;
  readonly #members = new Map<string, RaftDriver>();
  readonly #sent = new Map<NodeId, ClaimList>();
  readonly #received = new Map<NodeId, ClaimList>();
  #version: number;
  #channel: Channel<NodeMessage> | undefined;
  #timer: Timer | undefined;

  constructor(options: NodeHeartbeatsOptions) {
    this.#options = options;
    this.#version = Math.floor(options.random() * 2 ** 47);
  }

  /** The channel and the timer exist only while there are members. */
  add(name: string, member: RaftDriver): void {
    if (this.#members.size === 0) this.#start();
    this.#members.set(name, member);
  }

  remove(name: string): void {
    if (!this.#members.delete(name) || this.#members.size > 0) return;
    this.#timer?.cancel();
    this.#channel?.close();
    this.#sent.clear();
    this.#received.clear();
  }

  /** Whether a peer that holds `sent` needs no new list. */
  #isUnchanged(sent: readonly Claim[], claims: readonly Claim[]): boolean {
    const isSame = ({ name, group, term, index }: Claim, i: number): boolean => {
      const other = sent[i]!;
      return (
        name === other.name && group === other.group && term === other.term && index === other.index
      );
    };
    return sent.length === claims.length && claims.every(isSame);
  }

  /** Passes a claim to the local member. Returns whether it agrees. */
  #accept(leader: NodeId, claim: Claim): boolean {
    const member = this.#members.get(claim.name);
    if (member?.core.configuration.group !== claim.group) return false;
    const nowMs = this.#options.clock.monotonic();
    const isAgreed = member.core.agreesWith(leader, claim);
    return isAgreed && member.step({ kind: 'claim', from: leader, end: claim, nowMs });
  }

  /** The followers of `member` to which this node makes a claim. */
  #idleFollowersOf(member: RaftDriver): readonly NodeId[] {
    // The core of a stopped member may still have the leader role.
    return member.isOpen ? member.core.idleFollowers() : [];
  }

  #start(): void {
    this.#channel = openChannel(this.#options);
    if (this.#channel === undefined) return;
    this.#channel.onMessage((from, message) => this.#receive(from, message));
    this.#schedule();
  }

  #schedule(): void {
    this.#timer = this.#options.clock.setTimer(this.#options.intervalMs, () => {
      if (this.#channel!.isClosed()) return;
      this.#schedule();
      this.#sendHeartbeats();
    });
  }

  #sendHeartbeats(): void {
    const claimsByPeer = this.#collectClaims();
    for (const peer of this.#sent.keys()) if (!claimsByPeer.has(peer)) this.#sent.delete(peer);
    for (const [peer, claims] of claimsByPeer) {
      let list = this.#sent.get(peer);
      if (list === undefined || !this.#isUnchanged(list.claims, claims)) {
        list = { version: ++this.#version, claims };
        this.#sent.set(peer, list);
      }
      this.#send(peer, [HEARTBEAT, list.version]);
    }
  }

  /** The groups that do not fit in one message keep their own heartbeats. */
  #collectClaims(): Map<NodeId, Claim[]> {
    const claimsByPeer = new Map<NodeId, Claim[]>();
    for (const [name, member] of this.#members) {
      const { configuration, term, commitIndex: index, maxPayloadBytes } = member.core;
      for (const peer of this.#idleFollowersOf(member)) {
        const claims = claimsByPeer.get(peer) ?? [];
        if ((claims.length + 1) * CLAIM_BYTES > maxPayloadBytes) continue;
        claims.push({ name, group: configuration.group, term, index });
        claimsByPeer.set(peer, claims);
      }
    }
    return claimsByPeer;
  }

  #receive(from: NodeId, message: NodeMessage): void {
    if (message.kind === 'list') this.#received.set(from, message);
    const { version } = message;
    const isFromLeader = message.kind === 'heartbeat' || message.kind === 'list';
    const list = (isFromLeader ? this.#received : this.#sent).get(from);
    if (list?.version !== version) {
      if (isFromLeader) this.#send(from, [UNKNOWN, version]);
    } else if (isFromLeader) {
      const rejected = [...list.claims.keys()].filter((i) => !this.#accept(from, list.claims[i]!));
      this.#send(from, [RESPONSE, version, ...rejected]);
    } else if (message.kind === 'response') {
      this.#receiveResponse(from, list.claims, new Set(message.rejected));
    } else {
      const fields = list.claims.flatMap(({ name, group, term, index }) => [
        name,
        group,
        term,
        index,
      ]);
      this.#send(from, [LIST, version, ...fields]);
    }
  }

  #receiveResponse(peer: NodeId, claims: readonly Claim[], rejected: ReadonlySet<number>): void {
    const { clock, validMs } = this.#options;
    const nowMs = clock.monotonic();
    for (const [position, { name, term }] of claims.entries()) {
      const untilMs = rejected.has(position) ? nowMs : nowMs + validMs;
      this.#members.get(name)?.step({ kind: 'agreement', peer, term, untilMs, nowMs });
    }
  }

  /** A lost message only brings back the groups' own heartbeats. */
  #send(to: NodeId, plain: readonly (number | string)[]): void {
    (this.#channel as Channel<unknown>).send(to, plain);
  }
}

/** If the name is taken or too long, the groups keep their own heartbeats. */
function openChannel({
  transport,
  clusterId,
}: NodeHeartbeatsOptions): Channel<NodeMessage> | undefined {
  // No group's name has a dot. Deployments that share a transport get a channel each.
  const name = `idle.${crc32(new TextEncoder().encode(clusterId)).toString(36)}`;
  try {
    return transport.channel(name, decodeNodeMessage);
  } catch (error) {
    const isTaken = error instanceof TransportError && error.code === 'TRANSPORT_CHANNEL_IN_USE';
    if (isTaken || error instanceof RangeError) return undefined;
    throw error;
  }
}

/** @throws {TypeError} for malformed input. */
export function decodeNodeMessage(plain: unknown): NodeMessage {
  if (!Array.isArray(plain) || !isCount(plain[1])) throw malformed();
  const [code, version, ...fields] = plain as [unknown, number, ...unknown[]];
  if (code === LIST) return { kind: 'list', version, claims: decodeClaims(fields) };
  if (code === RESPONSE && fields.every(isCount)) {
    return { kind: 'response', version, rejected: fields };
  }
  if (fields.length > 0 || (code !== HEARTBEAT && code !== UNKNOWN)) throw malformed();
  return { kind: code === HEARTBEAT ? 'heartbeat' : 'unknown', version };
}

function decodeClaims(fields: readonly unknown[]): Claim[] {
  const claims: Claim[] = [];
  for (let at = 0; at < fields.length; at += CLAIM_FIELDS) {
    const [name, group, term, index] = fields.slice(at, at + CLAIM_FIELDS);
    const isValid = typeof name === 'string' && isCount(group) && isCount(term) && isCount(index);
    if (!isValid) throw malformed();
    claims.push({ name, group, term, index });
  }
  return claims;
}

function malformed(): TypeError {
  return new TypeError('malformed node heartbeat');
}
