/**
 * The side of a shared limit that decides: spends tokens that the owner of a key has lent, and
 * wishes for more before they run out.
 *
 * Invariants:
 * 1. A lease comes from one answer to one wish, and an answer is heard once.
 * 2. A token is spent once, or given back, never both; and not after the lease has ended.
 * 3. What a caller gives back becomes part of one lease, and so reaches the owner once at most.
 *
 * Nothing is kept of a key that nobody asks for any more. Pure: time comes with each call.
 * Cost: O(1) a decision.
 */
import type { Decision } from '../limiter.ts';
import type { LeaseRules } from './safety-rules.ts';
import type { Answer, Rest, Wish } from './messages.ts';

interface Lease {
  readonly id: number;
  readonly owner: string;
  readonly endsAtMs: number;
  tokens: number;
}

/** What is known of a key. */
interface Account {
  readonly key: string;
  /** The first to end comes first. */
  leases: Lease[];
  /** Wishes without an answer so far, by their serial numbers. */
  readonly wishes: Map<number, { readonly atMs: number; readonly need: number }>;
  wishedAtMs: number;
  /** Asked for since the last wish, which tells how much to wish for. */
  demand: number;
  /** The last answer, and when it came. */
  heard: Answer | undefined;
  heardAtMs: number;
  /** As much was not there when the owner was last heard; 0 when nothing was refused. */
  refusedNeed: number;
  /** When there is something to clear away. */
  dueAtMs: number;
}

/** What to tell the owner of a key about a lease that is over. */
export interface Ended {
  readonly owner: string;
  readonly rest: Rest;
}

export interface BorrowerOptions {
  readonly burst: number;
  readonly leaseMs: number;
  readonly rules: LeaseRules;
}

/** So much more is wished for than was asked for since the last wish. */
const GROWTH = 4;

export class Borrower {
  readonly #options: BorrowerOptions;
  readonly #accounts = new Map<string, Account>();
  /** Accounts in the order in which they are due. */
  readonly #due = new Set<Account>();
  /** Least time between two wishes for which nobody waits. */
  readonly #pauseMs: number;
  #lastSerial = 0;

  constructor(options: BorrowerOptions) {
    this.#options = options;
    this.#pauseMs = options.leaseMs / 20;
  }

  get keys(): number {
    return this.#accounts.size;
  }

  /** Tokens on lease that were neither spent nor given back, also of leases that have just ended. */
  get leased(): number {
    let sum = 0;
    for (const { leases } of this.#accounts.values())
      for (const { tokens } of leases) sum += tokens;
    return sum;
  }

  /** When {@link clear} has something to do. */
  get dueAtMs(): number {
    const [first] = this.#due;
    return first?.dueAtMs ?? Number.POSITIVE_INFINITY;
  }

  /** Decides where nobody has to be asked; undefined where the owner has to be. */
  decide(key: string, cost: number, nowMs: number): Decision | undefined {
    if (cost > this.#options.burst) return never(this.#accounts.get(key), nowMs);
    const account = this.#accounts.get(key);
    if (!account) return undefined;
    // Whoever asks for nothing wants to know what is left, which the owner has to say first.
    if (cost === 0 && !account.heard?.isOpen) return undefined;
    const tokens = tokensOf(account, nowMs);
    if (cost <= tokens) {
      account.demand += cost;
      spend(account, cost, nowMs);
      return decisionOf(account, true, tokens - cost, 0, nowMs);
    }
    const retryAfterMs = this.#refusedForMs(account, cost, nowMs);
    if (retryAfterMs === 0) return undefined;
    account.demand += cost;
    return decisionOf(account, false, tokens, retryAfterMs, nowMs);
  }

  /** Whether to wish for more before what is there has run out. */
  runsLow(key: string, nowMs: number): boolean {
    const account = this.#accounts.get(key);
    return (
      account !== undefined &&
      account.wishes.size === 0 &&
      account.demand > tokensOf(account, nowMs) &&
      nowMs - account.wishedAtMs >= this.#pauseMs &&
      this.#refusedForMs(account, 1, nowMs) === 0
    );
  }

  /**
   * @param need what the next one in line costs; 1 when nobody waits
   * @param waiting what all in line cost
   */
  wish(key: string, epoch: number, need: number, waiting: number, nowMs: number): Wish {
    let account = this.#accounts.get(key);
    if (!account) {
      account = accountOf(key);
      this.#accounts.set(key, account);
    }
    this.#lastSerial += 1;
    // Whoever waits has the tokens that are here already.
    const own = waiting > 0 ? tokensOf(account, nowMs) : 0;
    const want = Math.min(this.#options.burst, GROWTH * (account.demand + waiting));
    account.demand = 0;
    account.wishedAtMs = nowMs;
    account.wishes.set(this.#lastSerial, { atMs: nowMs, need });
    this.#schedule(account, nowMs);
    const lacking = { need: Math.max(0, need - own), waiting: Math.max(0, waiting - own) };
    return { key, epoch, serial: this.#lastSerial, ...lacking, want };
  }

  /**
   * Whether it is time to ask for those who wait: not at once after the last wish, so that many can
   * travel together, and not while that may still be answered.
   */
  mayWish(key: string, nowMs: number): boolean {
    const account = this.#accounts.get(key);
    if (!account) return true;
    const { leaseMs } = this.#options;
    return nowMs - account.wishedAtMs >= (account.wishes.size > 0 ? leaseMs / 5 : leaseMs / 100);
  }

  /** @returns whether anybody here had wished for this, and not heard it yet */
  hear(answer: Answer, owner: string, nowMs: number): boolean {
    const account = this.#accounts.get(answer.key);
    const wish = account?.wishes.get(answer.serial);
    if (!account || !wish) return false;
    account.wishes.delete(answer.serial);
    account.heard = answer;
    account.heardAtMs = nowMs;
    const isRefused = answer.isOpen && answer.retryAfterMs > 0;
    account.refusedNeed = isRefused ? (answer.lease === 0 ? wish.need : 1) : 0;
    if (answer.lease !== 0) {
      const endsAtMs = this.#options.rules.endsAtMs(wish.atMs, this.#options.leaseMs);
      account.leases.push({ id: answer.lease, owner, endsAtMs, tokens: answer.tokens });
      account.leases.sort((a, b) => a.endsAtMs - b.endsAtMs);
    }
    return true;
  }

  /**
   * Puts what a caller has not used back into a lease, where it can be spent again.
   * @returns whether there is a lease; without one the owner has to be asked
   */
  refund(key: string, cost: number, nowMs: number): boolean {
    const lease = this.#accounts.get(key)?.leases.at(-1);
    if (!lease || lease.endsAtMs <= nowMs) return false;
    const { rules, burst } = this.#options;
    lease.tokens = Math.min(burst, rules.refunded(lease.tokens, cost));
    return true;
  }

  /**
   * Takes `cost` whatever there is. What goes beyond the tokens here ends a lease with a negative
   * rest: the owner has to know at once.
   * @returns undefined when there is no lease, so that the owner has to be asked
   */
  penalize(key: string, cost: number, nowMs: number): readonly Ended[] | undefined {
    const account = this.#accounts.get(key);
    const last = account?.leases.at(-1);
    if (!account || !last || last.endsAtMs <= nowMs) return undefined;
    const beyond = cost - tokensOf(account, nowMs);
    spend(account, cost, nowMs);
    if (beyond <= 0) return [];
    account.leases.pop();
    return [{ owner: last.owner, rest: { key, lease: last.id, tokens: -beyond } }];
  }

  /** Forgets what is over, and tells what to give back to whom. */
  clear(nowMs: number): readonly Ended[] {
    const rests: Ended[] = [];
    for (const account of this.#due) {
      if (account.dueAtMs > nowMs) break;
      this.#due.delete(account);
      const over = account.leases.filter(({ endsAtMs }) => endsAtMs <= nowMs);
      account.leases = account.leases.filter(({ endsAtMs }) => endsAtMs > nowMs);
      for (const { id, owner, tokens } of over) {
        if (tokens > 0) rests.push({ owner, rest: { key: account.key, lease: id, tokens } });
      }
      const { leaseMs } = this.#options;
      for (const [serial, { atMs }] of account.wishes) {
        if (nowMs - atMs >= leaseMs) account.wishes.delete(serial);
      }
      const isIdle = nowMs - Math.max(account.wishedAtMs, account.heardAtMs) >= leaseMs;
      if (isIdle && account.leases.length === 0) this.#accounts.delete(account.key);
      else this.#schedule(account, nowMs);
    }
    return rests;
  }

  /** All delays are alike, so the accounts stay in the order in which they are due. */
  #schedule(account: Account, nowMs: number): void {
    if (this.#due.has(account)) return;
    account.dueAtMs = nowMs + this.#options.leaseMs / 5;
    this.#due.add(account);
  }

  /** What was refused stays refused for so long; others may give something back before. */
  #refusedForMs({ heard, heardAtMs, refusedNeed }: Account, cost: number, nowMs: number): number {
    if (!heard || refusedNeed === 0 || cost < refusedNeed) return 0;
    if (nowMs - heardAtMs >= this.#options.leaseMs) return 0;
    // A little longer, so that a full limit gives out several tokens for one message.
    const waitMs = Math.max(heard.retryAfterMs, this.#pauseMs);
    return Math.max(0, Math.ceil(heardAtMs + waitMs - nowMs));
  }
}

function accountOf(key: string): Account {
  const never = Number.NEGATIVE_INFINITY;
  const times = { wishedAtMs: never, heardAtMs: never, dueAtMs: 0 };
  const counts = { demand: 0, refusedNeed: 0 };
  return { key, leases: [], wishes: new Map(), heard: undefined, ...times, ...counts };
}

function tokensOf({ leases }: Account, nowMs: number): number {
  let sum = 0;
  for (const { tokens, endsAtMs } of leases) if (endsAtMs > nowMs) sum += tokens;
  return sum;
}

function spend(account: Account, cost: number, nowMs: number): void {
  let left = cost;
  for (const lease of account.leases) {
    if (lease.endsAtMs <= nowMs) continue;
    const part = Math.min(left, lease.tokens);
    lease.tokens -= part;
    left -= part;
  }
}

/** @param own what is left here; the owner had more when it was last heard */
function decisionOf(
  { heard, heardAtMs }: Account,
  allowed: boolean,
  own: number,
  retryAfterMs: number,
  nowMs: number,
): Decision {
  const resetAfterMs = Math.max(0, Math.ceil(heardAtMs + (heard?.resetAfterMs ?? 0) - nowMs));
  return { allowed, remaining: own + (heard?.remaining ?? 0), retryAfterMs, resetAfterMs };
}

function never(account: Account | undefined, nowMs: number): Decision {
  const own = account ? tokensOf(account, nowMs) : 0;
  const known = account ?? accountOf('');
  return decisionOf(known, false, own, Number.POSITIVE_INFINITY, nowMs);
}
