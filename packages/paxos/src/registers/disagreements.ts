/**
 * Finds the registers for which two members have learned different values.
 *
 * Paxos rules that out, unless an acceptor forgets a vote. A disk that is restored from a very recent
 * copy does, and identity.ts may not notice. With a member that has missed the first decision, it
 * then forms a majority that decides again. Each member answers from what it has learned, so no
 * later ballot would reveal the difference.
 *
 * A member that hears the second decision compares it at once. One that was away compares the
 * checksums of all learned values with each peer, whenever that peer connects.
 *
 * Nothing tells which value the application has acted on. So both members keep theirs, report the
 * register, and refuse calls on it. Other registers are not affected. Replacing one disk is no remedy,
 * because the other acceptors may hold votes for both values.
 */
import type { KvProblem } from '@ds/kv';
import { crc32 } from '@ds/storage/internal';
import type { NodeId } from '@ds/transport';
import type { Member } from '../member/member.ts';
import type { Acceptors } from './acceptors.ts';
import type { Checksum, Message } from './messages.ts';

/** Asks a peer for its checksums after a name. Resolves with undefined if it does not answer. */
type AskChecksums = (peer: NodeId, after: string) => Promise<readonly Checksum[] | undefined>;

/** The rest between two pages, which leaves the disk and the link to the calls. */
const PAGE_PAUSE_MS = 10;

export class Disagreements {
  readonly #member: Member<Message>;
  readonly #acceptors: Acceptors;
  /** The registers on which each peer has another value. */
  readonly #names = new Map<NodeId, Set<string>>();

  constructor(member: Member<Message>, acceptors: Acceptors) {
    this.#member = member;
    this.#acceptors = acceptors;
  }

  /** Compares a peer's value with the learned one, and returns whether they differ. */
  check(peer: NodeId, [name, checksum]: Checksum): boolean {
    const value = this.#acceptors.chosen(name);
    if (value === undefined || crc32(value) === checksum) return false;

    const names = this.#names.get(peer) ?? new Set();
    // The peer may not know yet. It answers in the same way, once.
    if (!names.has(name)) this.#member.send(peer, { type: 'chosen', name, value });
    this.#names.set(peer, names.add(name));
    return true;
  }

  /** One problem for each peer that disagrees, on `name` or else on any register. */
  problems(name?: string): KvProblem[] {
    const concerned = [...this.#names].filter(([, names]) => name === undefined || names.has(name));
    return concerned.map(([node, names]) => {
      const example = JSON.stringify(name ?? names.values().next().value);
      return {
        kind: 'lost-writes',
        node,
        message: `this member and ${node} have decided differently on ${names.size} of the registers, such as ${example}, so a disk was restored`,
        remedy: 'keep all directories, and see "Restored disks" in docs/operations.md of @ds/paxos',
      };
    });
  }

  /** Runs until the member stops. */
  async compareWhenConnected(peer: NodeId, ask: AskChecksums): Promise<never> {
    const member = this.#member;
    const connection = (): number | undefined => member.identity.connectionOf(peer);
    for (let compared: number | undefined; ;) {
      await member.until(() => ![undefined, compared].includes(connection()));
      compared = connection();
      await this.#compare(peer, ask);
    }
  }

  async #compare(peer: NodeId, ask: AskChecksums): Promise<void> {
    for (let page = await ask(peer, ''); page?.length; page = await ask(peer, page.at(-1)![0])) {
      for (const checksum of page) this.check(peer, checksum);
      await this.#member.sleep(PAGE_PAUSE_MS);
    }
  }
}
