/** Write-once registers: one instance of single-decree Paxos for each name, without a leader. */

import {
  argument,
  checkOptions,
  signal as signalKind,
  wellFormedTextOrBytes,
  withByteStore,
} from '@ds/internal';
import type { WithTypedView } from '@ds/storage';
import { crc32 } from '@ds/storage/internal';
import type { NodeId } from '@ds/transport';
import { PaxosError } from '../errors.ts';
import { Member, type PaxosStatus } from '../member/member.ts';
import { PAXOS_FIELDS, type PaxosOptions } from '../options.ts';
import { Acceptors } from './acceptors.ts';
import { Disagreements } from './disagreements.ts';
import { type Message, NAME, PROTOCOL } from './messages.ts';
import { Proposer } from './proposer.ts';

/** The options of a call on a register. */
export interface PaxosCallOptions {
  /** Rejects the call with its reason. An aborted proposal may still be chosen. */
  readonly signal?: AbortSignal | undefined;
}

/** A member of a group that keeps write-once registers. Its calls are linearizable. */
export interface Paxos extends AsyncDisposable {
  /**
   * Proposes `value`, and resolves with the value that the register holds permanently, which may be
   * another proposer's. It is safe to repeat. Without contention it takes two round trips.
   * @param name 1 to 1,024 bytes, without a NUL character
   * @param value bytes, or a string to be stored as UTF-8
   * @throws {PaxosError} `PAXOS_UNAVAILABLE` on timeout: the value may still be chosen later
   */
  propose(
    name: string,
    value: string | Uint8Array,
    options?: PaxosCallOptions,
  ): Promise<Uint8Array>;
  /**
   * Resolves with the chosen value, or with undefined if there is none yet. It sends no message if
   * this member has already learned the value.
   * @throws {PaxosError} `PAXOS_UNAVAILABLE` on timeout
   */
  learn(name: string, options?: PaxosCallOptions): Promise<Uint8Array | undefined>;
  /** This member's state and problems. */
  status(): PaxosStatus;
  /** Rejects the calls in progress, and leaves the transport and the engine open. Idempotent. */
  close(): Promise<void>;
}

/**
 * Starts one member. It does not wait for the others, but its calls do: a new installation needs
 * all members once, and from then on a majority.
 *
 * @throws {PaxosError} `PAXOS_WRONG_STORE` if the engine holds other data
 * @example
 * const bootstrap = process.argv.includes('--init'); // only at the group's first start
 * const paxos = await openPaxos({ transport, store, members: ['a', 'b', 'c'], bootstrap });
 * const outcome = await paxos.propose('order-17', 'shipped');
 */
export async function openPaxos(options: WithTypedView<PaxosOptions>): Promise<Paxos> {
  const member = new Member<Message>(
    PROTOCOL,
    withByteStore(checkOptions('openPaxos', options, PAXOS_FIELDS)),
  );
  const acceptors = new Acceptors(member);
  const proposer = new Proposer(member, acceptors);
  const disagreements = new Disagreements(member, acceptors);
  await member.start(() => ({ receive }));
  member.spawn(proposer.recoverWhenStale());
  for (const peer of member.others) {
    member.spawn(
      disagreements.compareWhenConnected(peer, (...page) => proposer.checksumsOf(...page)),
    );
  }

  function receive(from: NodeId, message: Message): void {
    switch (message.type) {
      case 'prepare':
      case 'accept':
      case 'query':
      case 'list':
      case 'compare':
        acceptors.serve(from, message);
        break;
      case 'chosen':
        if (disagreements.check(from, [message.name, crc32(message.value)])) break;
        proposer.learn(message.name, message.value);
        break;
      default:
        proposer.receive(from, message);
        break;
    }
  }

  async function decide(who: string, name: string, value: Uint8Array | null, given: unknown) {
    argument(`${who}: the name`, name, NAME);
    const { signal } = checkOptions(who, given as PaxosCallOptions, { signal: signalKind });
    signal?.throwIfAborted();
    if (member.stopped) throw member.stopped;
    const [problem] = disagreements.problems(name);
    if (problem) throw new PaxosError('PAXOS_UNAVAILABLE', `${problem.message}; ${problem.remedy}`);

    const chosen = await proposer.decide(name, value, member.within(member.timeoutMs, { signal }));
    if (chosen !== undefined) return chosen && new Uint8Array(chosen);
    const message = `register ${JSON.stringify(name)} is undetermined after ${member.timeoutMs} ms: ${member.obstacle()}`;
    throw new PaxosError('PAXOS_UNAVAILABLE', message);
  }

  return {
    async propose(name, value, callOptions) {
      argument('propose: the value', value, wellFormedTextOrBytes);
      const bytes =
        typeof value === 'string' ? new TextEncoder().encode(value) : new Uint8Array(value);
      if (bytes.length > member.maxValueBytes) {
        const message = `the value has ${bytes.length} bytes, but the limit is ${member.maxValueBytes}; propose a reference to it`;
        throw new PaxosError('PAXOS_TOO_LARGE', message);
      }
      return (await decide('propose', name, bytes, callOptions))!;
    },
    learn: async (name, callOptions) =>
      (await decide('learn', name, null, callOptions)) ?? undefined,
    status() {
      const status = member.status();
      return { ...status, problems: [...status.problems, ...disagreements.problems()] };
    },
    close: () => member.close(),
    [Symbol.asyncDispose]: () => member.close(),
  };
}
