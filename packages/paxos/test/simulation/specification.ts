/**
 * The invariants of the TLA+ specifications Paxos and Voting, asserted on every message as it is
 * sent. An instance is a register or a slot. Like the specifications, it sees only messages, and
 * never a member's memory.
 */
import { byteString } from '@ds/internal';
import type { Transport } from '@ds/transport';
import type { Message as MultiMessage } from '../../src/multi/messages.ts';
import type { Message as RegisterMessage } from '../../src/registers/messages.ts';

type Message = MultiMessage | RegisterMessage;
type Instance = string | number;

interface Proposal {
  readonly value: string;
  readonly voters: Set<string>;
}

export class Specification {
  /** The first violation. */
  violation: string | undefined;
  readonly counts = {
    messages: 0,
    ballots: 0,
    rejections: 0,
    chosen: 0,
    inheritedValues: 0,
    transfers: 0,
  };
  readonly #members: readonly string[];
  /** The 2a and 2b messages, by instance and ballot. */
  readonly #proposals = new Map<Instance, Map<number, Proposal>>();
  readonly #chosen = new Map<Instance, string>();
  /** `maxBal`, by acceptor and register. One promise covers all slots. */
  readonly #maxBal = new Map<string, Map<string, number>>();
  /** The part of `maxBal` that other members may rely on, and that a recovery must restore. */
  readonly #maxBalToOthers = new Map<string, Map<string, number>>();
  /** `maxVBal`, by acceptor and instance, on its current disk. */
  readonly #maxVBal = new Map<string, Map<Instance, number>>();

  constructor(members: readonly string[]) {
    this.#members = members;
    for (const id of members) {
      this.#maxBalToOthers.set(id, new Map());
      this.loseDisk(id);
    }
  }

  chosen(instance: Instance): string | undefined {
    return this.#chosen.get(instance);
  }

  /**
   * Its promises and votes for other proposers still count. Its votes in its own ballots do not:
   * only that proposer knew of them, and it is gone.
   */
  loseDisk(id: string): void {
    for (const [ballot, { voters }] of [...this.#proposals.values()].flatMap((all) => [...all])) {
      if (this.#members[ballot % this.#members.length] === id) voters.delete(id);
    }
    this.#maxBal.set(id, new Map(this.#maxBalToOthers.get(id)));
    this.#maxVBal.set(id, new Map());
  }

  /** A transport that shows this specification what is sent on the channel `name`. */
  tap(transport: Transport, name: string): Transport {
    const { self, maxMessageBytes } = transport;
    return {
      self,
      maxMessageBytes,
      onPeer: (listener) => transport.onPeer(listener),
      channel: (opened, decode) => {
        const channel = transport.channel(opened, decode);
        if (opened !== name) return channel;
        const send = channel.send.bind(channel);
        channel.send = (to, message) => {
          this.#observe(self, to, message as Message);
          return send(to, message);
        };
        return channel;
      },
    } as Transport;
  }

  #observe(from: string, to: string, message: Message): void {
    this.counts.messages += 1;
    const register = 'name' in message ? message.name : '';
    const instance = 'slot' in message ? message.slot : register;
    switch (message.type) {
      case 'prepare':
        if (to === from) this.counts.ballots += 1;
        this.#checkOwner(from, message.ballot);
        break;
      case 'promise': {
        const open = 'slot' in message ? message.slot + 1 : register;
        this.#checkPromise(from, open, message.vote);
        this.#raise(from, to, register, message.ballot);
        break;
      }
      case 'accept':
        this.#checkOwner(from, message.ballot);
        this.#propose(register, instance, message.ballot, byteString(message.value));
        // A proposal relies on the proposer's promise to itself, which then binds like any other.
        this.#raise(from, 'others', register, message.ballot);
        break;
      case 'accepted':
        this.#vote(from, register, instance, message.ballot);
        this.#raise(from, to, register, message.ballot);
        break;
      case 'chosen':
        this.#expect(this.chosen(instance) === byteString(message.value), 'Learned', message);
        break;
      case 'commit':
        this.#expect(message.slot === 0 || this.#chosen.has(instance), 'Learned', message);
        break;
      case 'transfer':
        this.counts.transfers += 1;
        break;
      case 'rejected':
        this.counts.rejections += 1;
    }
  }

  #checkOwner(proposer: string, ballot: number): void {
    const owner = this.#members[ballot % this.#members.length];
    this.#expect(owner === proposer, 'ballots are disjoint', { proposer, ballot });
  }

  /** 1b: the reported vote was proposed, and is not older than the acceptor's last one. */
  #checkPromise(
    id: string,
    instance: Instance,
    vote: { ballot: number; value: Uint8Array } | null,
  ) {
    const votes = this.#maxVBal.get(id)!;
    const proposed = vote && this.#proposals.get(instance)?.get(vote.ballot)?.value;
    const isLatest = (vote?.ballot ?? 0) >= (votes.get(instance) ?? 0);
    const isLastSlot = typeof instance === 'string' || !votes.has(instance + 1);
    const holds = isLatest && isLastSlot && proposed === (vote && byteString(vote.value));
    this.#expect(holds, 'MsgInv for 1b', { id, instance, ballot: vote?.ballot });
  }

  /** 2a: one value per ballot, and no other value is or can still be chosen in a lower ballot. */
  #propose(register: string, instance: Instance, ballot: number, value: string): void {
    const ballots = this.#proposals.get(instance) ?? new Map<number, Proposal>();
    this.#proposals.set(instance, ballots);
    const known = ballots.get(ballot);
    if (known) {
      this.#expect(known.value === value, 'OneValuePerBallot', { instance, ballot });
      return;
    }
    const maxBal = (id: string): number => this.#maxBal.get(id)!.get(register) ?? 0;
    for (const [lower, other] of ballots) {
      if (lower > ballot) continue;
      if (other.value === value) this.counts.inheritedValues += 1;
      const possible = this.#members.filter((id) => other.voters.has(id) || maxBal(id) <= lower);
      const isChoosable = this.#isMajority(possible.length);
      this.#expect(other.value === value || !isChoosable, 'SafeAt', { instance, ballot, lower });
    }
    const promised = this.#members.filter((id) => maxBal(id) >= ballot);
    this.#expect(this.#isMajority(promised.length), 'ShowsSafeAt', { instance, ballot });
    ballots.set(ballot, { value, voters: new Set() });
  }

  /** 2b: the vote was proposed, keeps every promise, and chooses at most one value. */
  #vote(id: string, register: string, instance: Instance, ballot: number): void {
    const proposal = this.#proposals.get(instance)?.get(ballot);
    const keepsPromise = ballot >= (this.#maxBal.get(id)!.get(register) ?? 0);
    this.#expect(proposal !== undefined && keepsPromise, 'MsgInv for 2b', { id, instance, ballot });
    this.#maxVBal.get(id)!.set(instance, ballot);
    if (!proposal || !this.#isMajority(proposal.voters.add(id).size)) return;
    const { value } = proposal;
    this.#expect((this.chosen(instance) ?? value) === value, 'Consistency', { instance, ballot });
    this.#chosen.set(instance, value);
    this.counts.chosen = this.#chosen.size;
  }

  #raise(id: string, to: string, register: string, ballot: number): void {
    for (const all of to === id ? [this.#maxBal] : [this.#maxBal, this.#maxBalToOthers]) {
      const ballots = all.get(id)!;
      ballots.set(register, Math.max(ballot, ballots.get(register) ?? 0));
    }
  }

  #isMajority(count: number): boolean {
    return 2 * count > this.#members.length;
  }

  #expect(holds: boolean, invariant: string, facts: object): void {
    if (!holds) this.violation ??= `${invariant} fails for ${JSON.stringify(facts)}`;
  }
}
