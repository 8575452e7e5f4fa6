/**
 * Checks the reads of one key against its writes. Every put writes a unique id, and a read returns
 * the set of ids that it saw, as siblings or merged. Times are positions in one global order.
 */
export interface WriteRecord {
  /** The id written, or `undefined` for a delete. */
  readonly id: number | undefined;
  /**
   * The ids of the version passed as `replaces`. `'visible'` marks a write that removes whatever
   * precedes it: a delete without `replaces`, or any write under last write wins.
   */
  readonly replaces: readonly number[] | 'visible';
  readonly start: number;
  /** When the call settled; infinite if its coordinator crashed. */
  end: number;
  /** `'durable'`: acknowledged by a quorum. `'possible'`: uncertain, or acknowledged by one. */
  outcome: 'durable' | 'possible' | 'rejected';
}

export interface ReadRecord {
  readonly node: string;
  readonly ids: readonly number[];
  readonly start: number;
  readonly end: number;
  /** Whether the read must reflect every durable write that ended before it started. */
  readonly fresh: boolean;
}

export interface Violation {
  readonly property: string;
  readonly message: string;
}

/** Checks a read of a store that keeps or merges concurrent values. */
export function checkCausalRead(
  history: readonly WriteRecord[],
  read: ReadRecord,
): Violation | undefined {
  const writes = history.filter(({ outcome, start }) => outcome !== 'rejected' && start < read.end);
  const puts = new Map(writes.map((write) => [write.id, write]));
  const invented = findInvented(writes, read);
  if (invented !== undefined || !read.fresh) return invented;

  // An id may be absent only if a chain of replacements leads to a returned id or to a delete.
  const explained = new Set(read.ids);
  for (const write of [...writes].reverse()) {
    if (write.id !== undefined && !explained.has(write.id)) continue;
    if (write.replaces !== 'visible') for (const id of write.replaces) explained.add(id);
    else for (const put of writes) if (put.start < write.end) explained.add(put.id ?? -1);
  }
  const durable = writes.filter(({ outcome, end }) => outcome === 'durable' && end < read.start);
  const lost = durable.find(({ id }) => id !== undefined && !explained.has(id));
  if (lost !== undefined) {
    return { property: 'no acknowledged write is lost', message: `${lost.id} is missing` };
  }

  for (const write of durable) {
    const removed = new Set(
      write.replaces === 'visible'
        ? durable.filter(({ end }) => end < write.start).flatMap(({ id }) => id ?? [])
        : write.replaces,
    );
    // Replacement is transitive. Iteration also visits the ids that it adds.
    for (const id of removed) {
      const earlier = puts.get(id)?.replaces;
      if (typeof earlier === 'object') for (const each of earlier) removed.add(each);
    }
    const back = read.ids.find((id) => removed.has(id));
    if (back !== undefined) return resurrected(back, write);
  }
  return undefined;
}

/** Under last write wins, a write defeats every durable one that ended before it, on any clock. */
function precedes(earlier: WriteRecord, later: WriteRecord): boolean {
  return earlier.outcome === 'durable' && earlier.end < later.start;
}

export function checkLastWinsRead(
  history: readonly WriteRecord[],
  read: ReadRecord,
): Violation | undefined {
  const writes = history.filter(({ outcome, start }) => outcome !== 'rejected' && start < read.end);
  const invented = findInvented(writes, read);
  if (invented !== undefined || !read.fresh) return invented;
  const [id] = read.ids;
  const durable = writes.filter(({ outcome, end }) => outcome === 'durable' && end < read.start);
  const successor = (write: WriteRecord) => durable.find((later) => precedes(write, later));
  if (id !== undefined) {
    const later = successor(writes.find((write) => write.id === id)!);
    return later && resurrected(id, later);
  }
  const put = durable.filter((write) => write.id !== undefined).at(-1);
  const mayWin = (write: WriteRecord): boolean =>
    write.id === undefined &&
    !durable.some((later) => later.id !== undefined && precedes(write, later));
  if (put === undefined || writes.some(mayWin)) return undefined;
  return { property: 'no acknowledged write is lost', message: `${put.id} is missing` };
}

function findInvented(writes: readonly WriteRecord[], { ids }: ReadRecord): Violation | undefined {
  const invented = ids.find((id) => !writes.some((write) => write.id === id));
  if (invented !== undefined) {
    return { property: 'a rejected write has no effect', message: `${invented} was read` };
  }
  if (new Set(ids).size === ids.length) return undefined;
  return { property: 'one write is one sibling', message: `[${ids}] has a duplicate` };
}

function resurrected(id: number, by: WriteRecord): Violation {
  return by.id === undefined
    ? { property: 'no deleted value returns', message: `${id} was deleted at ${by.end}` }
    : { property: 'no replaced value returns', message: `${id} was replaced by ${by.id}` };
}
