/**
 * Chooses the path to one member: the direct link, or relays. Pure: answers to pings in, a path out.
 *
 * Each path is judged by the send time of the latest ping that was answered over it. Comparing paths
 * with each other, and not with a timeout, keeps a slow link in use, and a paused member from being
 * taken for a broken link.
 *
 * Pings do not prove that a link carries real traffic: with a wrong MTU, a connection opens, answers
 * pings, and stalls at its first large message. So a direct link that keeps failing in use, while a
 * relay works, is avoided for a growing time. It remains the last resort.
 */
import { backoffMs } from '@ds/internal';

/** The relays between two members, in order. The direct link has none. */
export type Path = readonly string[];

interface Answer {
  readonly path: Path;
  sentMs: number;
}

export const DIRECT: Path = [];

/** Two pings in a row, with some slack for timers. */
const MAX_LAG_MS = 900;
/** As long as the WebSocket transport keeps a silent connection. */
const RELAY_EXPIRY_MS = 3_000;
/** After the second failure in a row. It doubles with each further one. */
const MIN_AVOIDED_MS = 10_000;
const MAX_AVOIDED_MS = 300_000;
/** A link that has worked for this long starts with a clean record. */
const RECOVERED_MS = 60_000;
/** Above the cost of any path through relays. */
const AVOIDED_COST = 100;

export class Paths {
  readonly #member: string;
  /** One for each path whose first hop is connected. */
  #answers: Answer[] = [];
  #chosen: Answer | undefined;
  /** Since when the direct link has been in use, unless its connection was lost after that. */
  #directSinceMs: number | undefined;
  /** The consecutive failures of the direct link. */
  #failures = 0;
  #avoidedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(member: string) {
    this.#member = member;
  }

  /** Undefined if the member is unreachable. It stays the same object until the choice changes. */
  get current(): Path | undefined {
    return this.#chosen?.path;
  }

  get isRelayed(): boolean {
    return this.#chosen !== undefined && this.#chosen.path.length > 0;
  }

  /** A new connection counts as an answer, so that it is used before its first pong. */
  answered(path: Path, sentMs: number): void {
    const known = this.#answers.find((answer) => isSame(answer.path, path));
    if (known) known.sentMs = Math.max(known.sentMs, sentMs);
    else this.#answers.push({ path, sentMs });
  }

  disconnected(peer: string, nowMs: number): void {
    if (peer === this.#member) this.#noteDirectLoss(nowMs);
    // The member may have crashed, so the relays must show anew that they reach it.
    if (peer === this.#member && !this.isRelayed) this.#answers = [];
    else this.#answers = this.#answers.filter(({ path }) => (path[0] ?? this.#member) !== peer);
  }

  /** Whether to try other paths. */
  isOverdue(nowMs: number): boolean {
    return this.#chosen === undefined || nowMs - this.#chosen.sentMs >= MAX_LAG_MS;
  }

  /** Of the paths that keep up, it prefers the shortest, and then the one in use. */
  choose(nowMs: number): void {
    this.#answers = this.#answers.filter(
      ({ path, sentMs }) => path.length === 0 || nowMs - sentMs < RELAY_EXPIRY_MS,
    );
    const latestMs = Math.max(...this.#answers.map(({ sentMs }) => sentMs));
    const directCost = nowMs < this.#avoidedUntilMs ? AVOIDED_COST : 0;
    const costOf = (answer: Answer): number =>
      (answer.path.length === 0 ? directCost : 2 * answer.path.length) +
      Number(answer !== this.#chosen);
    this.#chosen = this.#answers
      .filter(({ sentMs }) => latestMs - sentMs < MAX_LAG_MS)
      .sort((a, b) => costOf(a) - costOf(b))[0];
    if (this.#chosen?.path.length === 0) this.#directSinceMs ??= nowMs;
  }

  #noteDirectLoss(nowMs: number): void {
    const sinceMs = this.#directSinceMs;
    this.#directSinceMs = undefined;
    // Unless a relay has taken over from the link, the member itself may have stopped.
    if (sinceMs === undefined || !this.isRelayed) return;
    this.#failures = nowMs - sinceMs < RECOVERED_MS ? this.#failures + 1 : 1;
    if (this.#failures === 1) return;
    this.#avoidedUntilMs = nowMs + backoffMs(this.#failures - 2, MIN_AVOIDED_MS, MAX_AVOIDED_MS);
  }
}

export function isSame(one: Path, other: Path): boolean {
  return one.length === other.length && one.every((relay, i) => relay === other[i]);
}
