/**
 * Checker for the four session guarantees of a weakly consistent store: read your writes, monotonic
 * reads, monotonic writes, and writes follow reads.
 *
 * Each operation reports a per-key version, such as a timestamp or sequence number; larger is
 * newer. The first two guarantees constrain a session's own reads. The other two constrain how its
 * writes appear to others: a session that has read a write must afterwards see, for every key that
 * the writer had written (or read) earlier, that version or a newer one.
 *
 * Operations with an unknown outcome impose no constraint. Cost: O(n k) for n operations over k
 * keys. Source: Terry et al., "Session guarantees for weakly consistent replicated data", 1994.
 */
import { arrayOf, checkOptions, oneOf } from '@ds/internal';
import { FLOORS } from '../validators.ts';
import type { Operation } from './history.ts';
import { checkStrength, type Floor, type Strength, strengthOf } from './history-quality.ts';

/** An operation for {@link checkSessionGuarantees}. */
export type SessionInput =
  | {
      readonly kind: 'read';
      /** The key that the operation affects. */
      readonly key: string;
    }
  | {
      readonly kind: 'write';
      /** The key that the operation affects. */
      readonly key: string;
    };

/** The version read or written; 0 if a read found no value. */
export interface SessionOutput {
  /** Orders the writes: a later one has a higher version. */
  readonly version: number;
}

/** One of the four session guarantees of Terry et al. (1994). */
export type SessionGuarantee =
  'read-your-writes' | 'monotonic-reads' | 'monotonic-writes' | 'writes-follow-reads';

/** A broken guarantee that {@link checkSessionGuarantees} found. */
export interface SessionViolation {
  /** The guarantee that was broken. */
  readonly guarantee: SessionGuarantee;
  /** History index of the operation that violated the guarantee. */
  readonly operation: number;
  /** A readable description of the violation. */
  readonly message: string;
}

/** The result of {@link checkSessionGuarantees}. */
export interface SessionResult {
  /** `'violated'` if there is at least one violation. */
  readonly verdict: 'kept' | 'violated';
  /** How demanding the history was, and so how much a passing verdict proves. */
  readonly strength: Strength;
  /** Number of reads that a guarantee constrained. If it is 0, the check was vacuous. */
  readonly restricted: number;
  /** Sorted by history index. */
  readonly violations: readonly SessionViolation[];
}

type Versions = Map<string, number>;

class Session {
  readonly read: Versions = new Map();
  readonly written: Versions = new Map();
  /** Minimum versions that this session must see, having read other sessions' writes. */
  readonly afterTheirWrites: Versions = new Map();
  readonly afterTheirReads: Versions = new Map();
}

/** The versions that a session had written and read before one of its writes. */
interface Dependencies {
  readonly written: Versions;
  readonly read: Versions;
}

const GUARANTEES = [
  'read-your-writes',
  'monotonic-reads',
  'monotonic-writes',
  'writes-follow-reads',
] as const;

/**
 * Checks the selected `guarantees`. A session is the operations of one `process` in call order.
 * @throws {SimulationError} `SIM_TOO_WEAK` if the history is below `floor`
 */
export function checkSessionGuarantees(
  history: readonly Operation<SessionInput, SessionOutput>[],
  options: {
    /**
     * The guarantees to check.
     * @default all four
     */
    readonly guarantees?: readonly SessionGuarantee[];
    /** Minimum history quality; a weaker history throws `SIM_TOO_WEAK`. */
    readonly floor?: Floor;
  } = {},
): SessionResult {
  const fields = { guarantees: arrayOf(oneOf(...GUARANTEES)), floor: FLOORS };
  const checked = checkOptions('checkSessionGuarantees', options, fields);
  const { guarantees = GUARANTEES, floor = {} } = checked;
  const strength = strengthOf(history);
  checkStrength(strength, floor);
  const checker = new SessionChecker(history, guarantees);
  checker.run();
  const { violations, restricted } = checker;
  const verdict = violations.length === 0 ? 'kept' : 'violated';
  return { verdict, strength, restricted, violations };
}

class SessionChecker {
  readonly violations: SessionViolation[] = [];
  restricted = 0;
  readonly #history: readonly Operation<SessionInput, SessionOutput>[];
  readonly #guarantees: readonly SessionGuarantee[];
  readonly #dependencies = new Map<string, Dependencies>();

  constructor(
    history: readonly Operation<SessionInput, SessionOutput>[],
    guarantees: readonly SessionGuarantee[],
  ) {
    this.#history = history;
    this.#guarantees = guarantees;
  }

  run(): void {
    const order = [...this.#history.keys()].sort(
      (a, b) => this.#history[a]!.callAt - this.#history[b]!.callAt,
    );
    // A read may observe a write that was called after it, so collect all dependencies first.
    this.#eachSession(order, (session, index) => this.#recordDependencies(session, index));
    this.#eachSession(order, (session, index) => this.#check(session, index));
    this.violations.sort((a, b) => a.operation - b.operation);
  }

  #eachSession(order: readonly number[], visit: (session: Session, index: number) => void): void {
    const sessions = new Map<string | number, Session>();
    for (const index of order) {
      const { process, output } = this.#history[index]!;
      if (output === undefined || process === undefined) continue;
      const session = sessions.getOrInsertComputed(process, () => new Session());
      visit(session, index);
    }
  }

  #recordDependencies(session: Session, index: number): void {
    const { input, output } = this.#history[index]!;
    const { key, kind } = input;
    const { version } = output!;
    if (kind === 'write') {
      const past = { written: new Map(session.written), read: new Map(session.read) };
      this.#dependencies.set(`${version} ${key}`, past);
    }
    raise(kind === 'write' ? session.written : session.read, key, version);
  }

  #check(session: Session, index: number): void {
    const { input, output } = this.#history[index]!;
    const { key, kind } = input;
    const { version } = output!;
    const { read, written, afterTheirWrites, afterTheirReads } = session;
    if (kind === 'write') {
      // Within one key, every replica orders writes by version.
      this.#expect('monotonic-writes', index, version, written.get(key));
      this.#expect('writes-follow-reads', index, version, read.get(key));
      raise(written, key, version);
      return;
    }
    const before = [read, written, afterTheirWrites, afterTheirReads].map((each) => each.get(key));
    if (before.some((least) => least !== undefined)) this.restricted += 1;
    this.#expect('read-your-writes', index, version, written.get(key));
    this.#expect('monotonic-reads', index, version, read.get(key));
    this.#expect('monotonic-writes', index, version, afterTheirWrites.get(key));
    this.#expect('writes-follow-reads', index, version, afterTheirReads.get(key));
    raise(read, key, version);
    const past = this.#dependencies.get(`${version} ${key}`);
    for (const [name, least] of past?.written ?? []) raise(afterTheirWrites, name, least);
    for (const [name, least] of past?.read ?? []) raise(afterTheirReads, name, least);
  }

  #expect(
    guarantee: SessionGuarantee,
    operation: number,
    version: number,
    least: number | undefined,
  ): void {
    if (least === undefined || version >= least || !this.#guarantees.includes(guarantee)) return;
    const { input, process } = this.#history[operation]!;
    const { kind, key } = input;
    const message =
      `${guarantee}: session ${process} ${kind === 'read' ? 'reads' : 'writes'} version ` +
      `${version} of '${key}' where ${least} or newer was due (operation ${operation})`;
    this.violations.push({ guarantee, operation, message });
  }
}

function raise(versions: Versions, key: string, version: number): void {
  versions.set(key, Math.max(version, versions.get(key) ?? version));
}
