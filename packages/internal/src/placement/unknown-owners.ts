/**
 * Detects a view whose node names differ from the transport's.
 *
 * To a mechanism, a misspelled owner looks like one that is down, so it would use its fallback
 * forever. The difference is that such an owner has never been connected. That is also true of a
 * node that is still starting, so the report waits, and is a warning instead of an error.
 *
 * Processes that own no keys come and go under new names, so a peer that has disconnected is
 * remembered only while it is in the view.
 */
import type { OwnerView } from './view-option.ts';

export interface UnknownOwnersOptions {
  readonly transport: {
    readonly self: string;
    peers?(): Iterable<string>;
    onPeer(listener: (event: { readonly kind: string; readonly peer: string }) => void): () => void;
  };
  readonly clock: { monotonic(): number };
  /** The nodes of the current view, or undefined if they are not known. @default never known */
  readonly nodes?: () => OwnerView['nodes'] | undefined;
  /** What the mechanism does without the owner, such as "its keys are not cached". */
  readonly consequence: string;
  readonly onProblem: (problem: string) => void;
}

/** The time to connect, from this node's start, if the transport knows none of the view's nodes. */
const NONE_KNOWN_MS = 1_000;
/** If it knows some, from the owner's first failure, because that owner may have just joined. */
const SOME_KNOWN_MS = 5_000;
/** Bounds the names while the view's nodes are not known. */
const MAX_NAMES = 4_096;
const MAX_LISTED = 8;

export class UnknownOwners {
  readonly #options: UnknownOwnersOptions;
  /** This node, its connected peers, and those in `#departed`. */
  readonly #known: Set<string>;
  readonly #departed = new Set<string>();
  /** When each unknown owner first failed to answer, or `Infinity` once it has been reported. */
  readonly #failedAtMs = new Map<string, number>();
  readonly #sinceMs: number;
  readonly close: () => void;

  constructor(options: UnknownOwnersOptions) {
    const { transport, clock } = options;
    this.#options = options;
    this.#sinceMs = clock.monotonic();
    this.#known = new Set([transport.self, ...(transport.peers?.() ?? [])]);
    this.close = transport.onPeer(({ kind, peer }) => {
      if (kind === 'down') return this.#onDeparture(peer);
      this.#departed.delete(peer);
      if (this.#known.size < MAX_NAMES) this.#known.add(peer);
    });
  }

  #onDeparture(peer: string): void {
    if (this.#known.size < MAX_NAMES) this.#known.add(peer);
    if (this.#known.has(peer)) this.#departed.add(peer);

    const ids = this.#options.nodes?.()?.map(idOf);
    if (ids === undefined) return;
    for (const name of this.#departed) {
      if (ids.includes(name)) continue;
      this.#departed.delete(name);
      this.#known.delete(name);
    }
  }

  /** Call it when `owner` has not answered. Reports each owner at most once. */
  check(owner: string, nodes: OwnerView['nodes'] = [owner]): void {
    const known = this.#known;
    const failedAtMs = this.#failedAtMs;
    if (known.has(owner) || failedAtMs.get(owner) === Number.POSITIVE_INFINITY) return;
    if (known.size + failedAtMs.size >= MAX_NAMES) return;
    const { clock, consequence, onProblem } = this.#options;
    const nowMs = clock.monotonic();
    if (!failedAtMs.has(owner)) failedAtMs.set(owner, nowMs);
    const isAnyKnown = nodes.some((node) => known.has(idOf(node)));
    const dueMs = isAnyKnown
      ? failedAtMs.get(owner)! + SOME_KNOWN_MS
      : this.#sinceMs + NONE_KNOWN_MS;
    if (nowMs < dueMs) return;
    failedAtMs.set(owner, Number.POSITIVE_INFINITY);
    const names = [...known].slice(0, MAX_LISTED).map((name) => `'${name}'`);
    if (known.size > MAX_LISTED) names.push('and others');
    onProblem(
      `the owner '${owner}' has never been connected, so ${consequence}. The transport knows ` +
        `${names.join(', ')}. Start that node, or give the ring the names that the nodes have as ` +
        'transport.self',
    );
  }
}

function idOf(node: string | { readonly id: string }): string {
  return typeof node === 'string' ? node : node.id;
}
