/**
 * This member's acceptor and learner for every register, on its disk. See docs/format.md.
 *
 * Invariant: a promise or vote is durable before it is sent.
 */
import { concat } from '@ds/internal';
import type { KeyValueStore } from '@ds/storage';
import { compareBytes, crc32 } from '@ds/storage/internal';
import type { NodeId } from '@ds/transport';
import type { Member } from '../member/member.ts';
import { encodeRecord, RecordReader } from '../member/records.ts';
import { Acceptor, highestVote } from '../synod.ts';
import type { Checksum, Message, RegisterState, Request } from './messages.ts';

const ACCEPTOR = 0x01;
const CHOSEN = 0x02;
/** The field names and numbers of one register in a page. */
const STATE_BYTES = 64;
/** Bounds the memory of `voteForLearnedValues`, since a value has up to 1 MiB. */
const REGISTERS_PER_WRITE = 32;

/** Bounds the time for which one page holds up the event loop. */
const CHECKSUMS_PER_PAGE = 500;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export class Acceptors {
  readonly #member: Member<Message>;

  constructor(member: Member<Message>) {
    this.#member = member;
  }

  serve(from: NodeId, request: Request & { id: number }): void {
    const member = this.#member;
    const { id } = request;
    if (request.type === 'compare') {
      member.send(from, { type: 'checksums', id, registers: this.#checksums(request.after) });
      return;
    }
    if (!member.identity.isVoter()) return;
    if (request.type === 'list') {
      member.send(from, { type: 'page', id, registers: this.#page(request.after) });
      return;
    }
    const { name } = request;
    const acceptor = this.load(name);
    if (request.type === 'query') {
      member.send(from, { type: 'report', id, hasVoted: acceptor.vote !== null });
      return;
    }
    if (!this.#hasRoom()) return;
    const { ballot } = request;
    if (request.type === 'prepare' && acceptor.prepare(ballot)) {
      this.#save(name, acceptor);
      member.replyDurably(from, { type: 'promise', id, name, ballot, vote: acceptor.vote });
    } else if (request.type === 'accept' && acceptor.accept(ballot, request.value)) {
      this.#save(name, acceptor);
      member.replyDurably(from, { type: 'accepted', id, name, ballot });
    } else if (ballot < acceptor.promised) {
      // Reject only a lower ballot. An equal one is a duplicate of a prepare that was already
      // promised, and that promise may still be on its way to the proposer.
      member.send(from, { type: 'rejected', id, name, ballot: acceptor.promised });
    }
  }

  load(name: string): Acceptor {
    const record = this.#member.disk.get(keyOf(ACCEPTOR, name));
    return record === undefined ? new Acceptor() : decodeAcceptor(record);
  }

  /** Takes over another acceptor's promise and vote, where they are higher. */
  adopt({ name, promised, vote }: RegisterState): void {
    const own = this.load(name);
    this.#save(name, new Acceptor(Math.max(own.promised, promised), highestVote([own.vote, vote])));
  }

  /** The chosen value, if this member has learned it. */
  chosen(name: string): Uint8Array | undefined {
    const record = this.#member.disk.get(keyOf(CHOSEN, name));
    return record && new RecordReader(record).rest();
  }

  /** Only saves later calls a round, so it needs no sync. */
  learn(name: string, value: Uint8Array): void {
    if (this.#hasRoom()) this.#member.disk.set(keyOf(CHOSEN, name), new Uint8Array(value));
  }

  #hasRoom(): boolean {
    const { disk } = this.#member;
    return !disk.space.isFull && !disk.isBacklogged;
  }

  #save(name: string, acceptor: Acceptor): void {
    this.#member.disk.set(keyOf(ACCEPTOR, name), encodeAcceptor(acceptor));
  }

  /** The learned registers after `after`, as far as their values would fit one message. */
  #checksums(after: string): Checksum[] {
    const { disk, maxValueBytes } = this.#member;
    const checksums: Checksum[] = [];
    let bytes = 0;
    const bounds = { gt: keyOf(CHOSEN, after), lt: Uint8Array.of(CHOSEN + 1) };
    for (const { key, value } of disk.range({ ...bounds, limit: CHECKSUMS_PER_PAGE })) {
      bytes += key.length + value.length + STATE_BYTES;
      if (bytes > maxValueBytes && checksums.length > 0) break;
      checksums.push([decoder.decode(key.subarray(1)), crc32(value)]);
    }
    return checksums;
  }

  /** The registers after `after` that fit one message. The last page is empty. */
  #page(after: string): RegisterState[] {
    const { disk, maxValueBytes } = this.#member;
    const registers: RegisterState[] = [];
    let bytes = 0;
    const bounds = { gt: keyOf(ACCEPTOR, after), lt: Uint8Array.of(CHOSEN) };
    for (const { key, value } of disk.range(bounds)) {
      bytes += key.length + value.length + STATE_BYTES;
      if (bytes > maxValueBytes && registers.length > 0) break;
      const { promised, vote } = decodeAcceptor(value);
      registers.push({ name: decoder.decode(key.subarray(1)), promised, vote });
    }
    return registers;
  }
}

/**
 * Turns each value that a stopped member has learned into a vote of its own, before its engine is
 * copied to all members. The member may have learned a value without voting for it. The other
 * members' votes are about to be discarded, and a member that later recovers copies only votes, so
 * the value could be lost. Voting for a chosen value is always safe, so this may be interrupted.
 * The caller's next durable write syncs it.
 */
export async function voteForLearnedValues(store: KeyValueStore): Promise<void> {
  const lt = Uint8Array.of(CHOSEN + 1);
  for (let gt: Uint8Array = Uint8Array.of(CHOSEN); ;) {
    const learned = [...store.range({ gt, lt, limit: REGISTERS_PER_WRITE })];
    if (learned.length === 0) return;
    gt = learned.at(-1)!.key;
    const puts = learned.flatMap(({ key: chosenKey, value }) => {
      const key = concat([ACCEPTOR], chosenKey.subarray(1));
      const record = store.get(key);
      const acceptor = record === undefined ? new Acceptor() : decodeAcceptor(record);
      if (acceptor.vote !== null && compareBytes(acceptor.vote.value, value) === 0) return [];
      acceptor.accept(Math.max(acceptor.promised, 1), value);
      return [{ type: 'put', key, value: encodeAcceptor(acceptor) } as const];
    });
    if (puts.length > 0) await store.write(puts);
  }
}

function keyOf(prefix: number, name: string): Uint8Array {
  return concat([prefix], encoder.encode(name));
}

function encodeAcceptor({ promised, vote }: Acceptor): Uint8Array {
  return encodeRecord([promised, vote?.ballot ?? 0], vote?.value);
}

function decodeAcceptor(record: Uint8Array): Acceptor {
  const reader = new RecordReader(record);
  const [promised, ballot] = [reader.integer(), reader.integer()];
  return new Acceptor(promised, ballot === 0 ? null : { ballot, value: reader.rest() });
}
