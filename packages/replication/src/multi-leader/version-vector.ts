/**
 * A leader's version vector, split into a small "frontier" of recent writers and an "archive".
 *
 * Every start of a leader adds a writer, and no writer can be forgotten: a backup or an offline
 * device may return at any time with values that were deleted since. However, a leader that has a
 * change also has everything that its writer had seen, so a few recent entries imply all others. A
 * "checkpoint" is a change that names entries which its writer had seen, and thereby moves them to
 * the archive on every leader. If an archived writer writes again, it returns to the frontier.
 *
 * Invariant: a leader that has the changes of the frontier has those of the whole vector. Messages
 * and bookmarks therefore carry only the frontier, and a commit stores only the entries that it
 * changes.
 */
import { compareDots, type Dot } from '../conflicts/key-state.ts';
import type { Origin } from './causality.ts';

export interface VectorEntry extends Origin {
  readonly isArchived: boolean;
}

/** Entries in descending order, and the digest of all older ones. */
export type VectorPage = [entries: readonly Origin[], restDigest: number];

/**
 * A leader writes a checkpoint once its frontier has more than this many writers that none of its
 * checkpoints has archived before.
 */
const MAX_UNNAMED_WRITERS = 8;
const FIRST_PAGE_ENTRIES = 16;
/** Fits the smallest message, and the smallest block. */
export const PAGE_ENTRIES = 256;
const DIGEST_RANGE = 2 ** 48;

export class VersionVector {
  readonly entries: Map<number, VectorEntry> = new Map();
  /** Replaced, never modified. */
  frontier: readonly Origin[] = [];
  /** Tells a peer whether the archive has changed since it last read it. 0 if it is empty. */
  archiveDigest = 0;
  readonly #frontier = new Map<number, Origin>();
  /** The writers that this session's checkpoints have named. Those that come back are running. */
  readonly #named = new Set<number>();

  /** Applies entries that have been stored. */
  update(changed: Iterable<VectorEntry>): void {
    for (const entry of changed) {
      const { writer, replica, sequence, stamp, isArchived } = entry;
      const before = this.entries.get(writer);
      const removed = before?.isArchived ? DIGEST_RANGE - hash(before) : 0;
      const added = isArchived ? hash(entry) : 0;
      this.archiveDigest = (this.archiveDigest + removed + added) % DIGEST_RANGE;
      this.entries.set(writer, entry);
      if (isArchived) this.#frontier.delete(writer);
      else this.#frontier.set(writer, { writer, replica, sequence, stamp });
    }
    this.frontier = [...this.#frontier.values()];
  }

  /** The entries that the next checkpoint of `self` should name; none if no checkpoint is due. */
  dueForArchive(self: number): readonly Origin[] {
    if (this.frontier.length <= MAX_UNNAMED_WRITERS) return [];
    const others = this.frontier.filter(({ writer }) => writer !== self);
    const unnamed = others.filter(({ writer }) => !this.#named.has(writer));
    if (unnamed.length <= MAX_UNNAMED_WRITERS) return [];
    const due = others.length > PAGE_ENTRIES ? unnamed.slice(0, PAGE_ENTRIES) : others;
    for (const { writer } of due) this.#named.add(writer);
    return due;
  }

  /** The entries that change when a snapshot with the vector `theirs` is installed. */
  joined(theirs: readonly VectorEntry[]): VectorEntry[] {
    return theirs.filter(({ writer, stamp, isArchived }) => {
      const ours = this.entries.get(writer);
      if (ours?.stamp === stamp) return isArchived && !ours.isArchived;
      return ours === undefined || ours.stamp < stamp;
    });
  }

  /** The newest entries below `cursor`. Two leaders usually agree on all but the newest few. */
  page(cursor: Dot | null): VectorPage {
    const sorted = this.below(cursor).sort((a, b) => compareDots(b, a));
    const rest = sorted.splice(cursor ? PAGE_ENTRIES : FIRST_PAGE_ENTRIES);
    return [sorted, digestOf(rest)];
  }

  below(cursor: Dot | null): Origin[] {
    return [...this.entries.values()].filter((each) => !cursor || compareDots(each, cursor) < 0);
  }
}

/** Independent of the order of the entries. */
export function digestOf(entries: readonly Origin[]): number {
  return entries.reduce((sum, entry) => (sum + hash(entry)) % DIGEST_RANGE, 0);
}

/** 48 bits, from two lanes of the MurmurHash3 finalizer. */
function hash({ writer, sequence }: Origin): number {
  const lane = (seed: number): number => {
    const ofWriter = mix(mix(seed ^ writer) ^ (writer / 2 ** 32));
    return mix(mix(ofWriter ^ sequence) ^ (sequence / 2 ** 32)) >>> 8;
  };
  return lane(0x243f6a88) * 2 ** 24 + lane(0x13198a2e);
}

function mix(word: number): number {
  const first = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
