/**
 * Chooses the path to one member: the direct link, or relays. Pure: answers to pings in, a path out.
 *
 * Each path is judged by the send time of the latest ping that was answered over it. Comparing paths
 * with each other, and not with a timeout, keeps a slow link in use, and a paused member from being
 * taken for a broken link.
 */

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

export class Paths {
  readonly #member: string;
  /** One for each path whose first hop is connected. */
  #answers: Answer[] = [];
  #chosen: Answer | undefined;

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

  /** A new connection counts as an answer, because a member before 0.6.0 gives none. */
  answered(path: Path, sentMs: number): void {
    const known = this.#answers.find((answer) => isSame(answer.path, path));
    if (known) known.sentMs = Math.max(known.sentMs, sentMs);
    else this.#answers.push({ path, sentMs });
  }

  disconnected(peer: string): void {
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
    const costOf = (answer: Answer): number =>
      2 * answer.path.length + Number(answer !== this.#chosen);
    this.#chosen = this.#answers
      .filter(({ sentMs }) => latestMs - sentMs < MAX_LAG_MS)
      .sort((a, b) => costOf(a) - costOf(b))[0];
  }
}

export function isSame(one: Path, other: Path): boolean {
  return one.length === other.length && one.every((relay, i) => relay === other[i]);
}
