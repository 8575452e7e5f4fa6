/**
 * Client sessions: what makes a retried command apply once (thesis section 6.3).
 *
 * A session's id is the log index of its registration. Per session the table keeps the answers to
 * commands that the client has not acknowledged; a command whose answer is kept is answered again
 * and not applied. A forgotten session's commands are refused, never applied twice.
 *
 * What a client does not acknowledge must not fill the members' memory. So a command also stands
 * for the acknowledgement of all that lie `MAX_UNACKNOWLEDGED` before it, and a session whose
 * answers take an eighth of all room loses the older half of them, so that one client cannot push
 * the others out. When there are too many sessions, or their answers take too much, the session
 * used longest ago, by log index, is forgotten: every member forgets the same one at the same
 * entry.
 *
 * The table lives in memory and, record by record, in the store: in the same batch as what the
 * commands changed. Invariant: sessions are in the order of their last use.
 * Cost: O(1) per command, plus one record in the store per answer kept.
 */
import type { SessionTag } from '../log/entry.ts';

/** What the machine said; or that it refused the command, which then changed nothing. */
export type Answer = Uint8Array | 'refused';

export interface Session {
  lastUsed: number;
  acknowledged: number;
  readonly answers: Map<number, Answer>;
  /** What these take; the table counts it. */
  answerBytes: number;
}

/** Where the table's records go. */
export interface SessionRecords {
  putSession(id: number, session: Session): void;
  deleteSession(id: number): void;
  putAnswer(id: number, sequence: number, answer: Answer): void;
  deleteAnswer(id: number, sequence: number, answer: Answer): void;
}

/** What is to be done with a command that carries a tag. */
export type Admission =
  | { readonly kind: 'apply' }
  | { readonly kind: 'answered'; readonly answer: Answer }
  | { readonly kind: 'expired' }
  | { readonly kind: 'stale' };

export interface SessionLimits {
  readonly maxSessions: number;
  /** For the answers of all sessions together. */
  readonly maxAnswerBytes: number;
}

/** Answers kept for one session, at most. */
export const MAX_UNACKNOWLEDGED = 8_192;

/** The part of `maxAnswerBytes` that one session may take. */
const SHARE = 1 / 8;

/** What an answer costs in memory beside its bytes, in this table and in a store; about. */
const ANSWER_OVERHEAD_BYTES = 512;

const APPLY: Admission = { kind: 'apply' };

export class SessionTable {
  readonly #limits: SessionLimits;
  readonly #sessions = new Map<number, Session>();
  #answerBytes = 0;

  constructor(limits: SessionLimits) {
    this.#limits = limits;
  }

  get size(): number {
    return this.#sessions.size;
  }

  clear(): void {
    this.#sessions.clear();
    this.#answerBytes = 0;
  }

  /** Fills the table from records, in any order. */
  load(sessions: Iterable<readonly [id: number, session: Session]>): void {
    this.clear();
    const ordered = [...sessions].sort(([, a], [, b]) => a.lastUsed - b.lastUsed);
    for (const [id, session] of ordered) {
      this.#sessions.set(id, session);
      for (const answer of session.answers.values()) session.answerBytes += bytesOf(answer);
      this.#answerBytes += session.answerBytes;
    }
  }

  /** Opens the session that was registered by the entry at `index`. */
  register(index: number, records: SessionRecords): void {
    const session: Session = {
      lastUsed: index,
      acknowledged: 0,
      answers: new Map(),
      answerBytes: 0,
    };
    this.#sessions.set(index, session);
    records.putSession(index, session);
    this.#enforceLimits(records);
  }

  /** Decides about a command at `index` and notes that its session is in use. */
  admit(index: number, tag: SessionTag, records: SessionRecords): Admission {
    const session = this.#sessions.get(tag.session);
    if (session === undefined) return { kind: 'expired' };
    this.#sessions.delete(tag.session);
    this.#sessions.set(tag.session, session);
    session.lastUsed = index;
    const acknowledged = Math.max(tag.acknowledged, tag.sequence - MAX_UNACKNOWLEDGED);
    if (acknowledged > session.acknowledged) {
      this.#acknowledge(tag.session, session, acknowledged, records);
    }
    records.putSession(tag.session, session);
    if (tag.sequence <= session.acknowledged) return { kind: 'stale' };
    const answer = session.answers.get(tag.sequence);
    return answer === undefined ? APPLY : { kind: 'answered', answer };
  }

  /** Keeps the answer to a command that was admitted and applied. */
  answer(tag: SessionTag, answer: Answer, records: SessionRecords): void {
    const session = this.#sessions.get(tag.session)!;
    session.answers.set(tag.sequence, answer);
    session.answerBytes += bytesOf(answer);
    this.#answerBytes += bytesOf(answer);
    records.putAnswer(tag.session, tag.sequence, answer);
    this.#enforceShare(tag.session, session, records);
    this.#enforceLimits(records);
  }

  /** Forgets the older half of a session's answers when they take more than its share. */
  #enforceShare(id: number, session: Session, records: SessionRecords): void {
    const share = this.#limits.maxAnswerBytes * SHARE;
    if (session.answerBytes <= share || session.answers.size === 1) return;
    // By their sequences: a member that has restarted finds them in another order.
    const sequences = [...session.answers.keys()].sort((a, b) => a - b);
    sequences.pop();
    let left = session.answerBytes;
    let last = session.acknowledged;
    for (const sequence of sequences) {
      if (left <= share / 2) break;
      left -= bytesOf(session.answers.get(sequence)!);
      last = sequence;
    }
    this.#acknowledge(id, session, last, records);
    records.putSession(id, session);
  }

  /** Forgets the answers up to `acknowledged`. There are at most `MAX_UNACKNOWLEDGED`. */
  #acknowledge(id: number, session: Session, acknowledged: number, records: SessionRecords): void {
    const { answers } = session;
    const news = acknowledged - session.acknowledged;
    const first = session.acknowledged + 1;
    const settled =
      news < answers.size ? Array.from({ length: news }, (_, i) => first + i) : answers.keys();
    session.acknowledged = acknowledged;
    for (const sequence of settled) {
      const answer = sequence <= acknowledged ? answers.get(sequence) : undefined;
      if (answer === undefined) continue;
      answers.delete(sequence);
      session.answerBytes -= bytesOf(answer);
      this.#forget(id, sequence, answer, records);
    }
  }

  #enforceLimits(records: SessionRecords): void {
    const { maxSessions, maxAnswerBytes } = this.#limits;
    while (this.#sessions.size > maxSessions || this.#answerBytes > maxAnswerBytes) {
      const [id, { answers }] = this.#sessions.entries().next().value!;
      this.#sessions.delete(id);
      for (const [sequence, answer] of answers) this.#forget(id, sequence, answer, records);
      records.deleteSession(id);
    }
  }

  #forget(id: number, sequence: number, answer: Answer, records: SessionRecords): void {
    this.#answerBytes -= bytesOf(answer);
    records.deleteAnswer(id, sequence, answer);
  }
}

function bytesOf(answer: Answer): number {
  return answer.length + ANSWER_OVERHEAD_BYTES;
}
