/**
 * The base snapshot that replaces a text's pruned events. It holds the text after the last of them,
 * the id of each character, and the number of pruned events per replica.
 *
 * Invariants: every pruned event is `last` or precedes it, and every later event follows it, so the
 * snapshot can serve as the root of the event graph. Character ids are unique.
 * Cost: O(log runs) per character lookup; 16 bytes per run of consecutive ids, plus the text.
 */
import { ByteReader, ByteWriter } from '../encoding/bytes.ts';
import { malformed } from '../errors.ts';
import { Int32Vector } from './int32-vector.ts';
import {
  type CharacterRun,
  type EventId,
  MAX_EVENTS,
  MAX_REPLICA,
  readText,
  type VersionVector,
  writeText,
} from './update.ts';

/** The pruned events of one replica. */
export interface PrunedReplica {
  readonly replica: number;
  /** The number of pruned events. */
  readonly count: number;
  /** The author's cursor position after the last pruned event. */
  readonly end: number;
}

export interface SnapshotContent {
  /** The authors of the pruned events. */
  readonly replicas: readonly PrunedReplica[];
  /** The author of the last pruned event. */
  readonly lastReplica: number;
  readonly text: string;
  /** The character ids, in text order. */
  readonly characters: readonly CharacterRun[];
}

export class BaseSnapshot {
  readonly counts: VersionVector;
  /** The last pruned event, which causally follows all the others. */
  readonly last: EventId;
  readonly text: string;
  readonly #replicas: readonly PrunedReplica[];
  /** Maps a replica id to its index in `#replicas`. */
  readonly #indexes: ReadonlyMap<number, number>;
  /** For each run of characters: its start position, author index and first sequence. */
  readonly #starts: Int32Vector = new Int32Vector();
  readonly #authors: Int32Vector = new Int32Vector();
  readonly #sequences: Int32Vector = new Int32Vector();
  /** The run indexes, sorted by author, then by sequence. */
  readonly #byId: Int32Array;

  /** @throws {CrdtError} `CRDT_MALFORMED` if the content violates the invariants. */
  constructor({ replicas, lastReplica, text, characters }: SnapshotContent) {
    this.#replicas = replicas;
    this.counts = new Map(replicas.map(({ replica, count }) => [replica, count]));
    this.text = text;
    const last = this.counts.get(lastReplica);
    if (last === undefined || this.counts.size < replicas.length) {
      throw malformed('duplicate or missing replica in a snapshot');
    }
    this.last = { replica: lastReplica, sequence: last - 1 };
    this.#indexes = new Map(replicas.map(({ replica }, index) => [replica, index]));
    let length = 0;
    for (const { replica, sequence, count } of characters) {
      if (sequence + count > (this.counts.get(replica) ?? 0)) {
        throw malformed('character id out of range');
      }
      this.#append(this.#indexes.get(replica) as number, sequence, length);
      length += count;
    }
    if (length !== text.length) throw malformed('text length does not match its ids');
    this.#byId = Int32Array.from({ length: this.#starts.length }, (_, run) => run).sort(
      (a, b) =>
        this.#authors.at(a) - this.#authors.at(b) || this.#sequences.at(a) - this.#sequences.at(b),
    );
    for (let nth = 1; nth < this.#byId.length; nth += 1) this.#checkDisjoint(nth);
  }

  get length(): number {
    return this.text.length;
  }

  /**
   * Returns the id of the character at `index`, and the number of consecutive ids from there on.
   */
  idAt(index: number): CharacterRun {
    const run = this.#starts.lastAtMost(index);
    const { replica } = this.#replicas[this.#authors.at(run)] as PrunedReplica;
    const sequence = this.#sequences.at(run) + index - this.#starts.at(run);
    return { replica, sequence, count: this.#endOf(run) - index };
  }

  /**
   * Returns the position of a character in the snapshot, or -1 if it was deleted or is not in it.
   */
  indexOf({ replica, sequence }: EventId): number {
    const wanted = this.#indexes.get(replica) ?? -1;
    let low = -1;
    let high = this.#byId.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      const run = this.#byId[middle] as number;
      const author = this.#authors.at(run);
      if (author < wanted || (author === wanted && this.#sequences.at(run) <= sequence)) {
        low = middle;
      } else high = middle - 1;
    }
    const run = this.#byId[low];
    if (run === undefined || this.#authors.at(run) !== wanted) return -1;
    const index = this.#starts.at(run) + sequence - this.#sequences.at(run);
    return index < this.#endOf(run) ? index : -1;
  }

  /** Returns the cursor position of `replica` after its last pruned event. */
  endOf(replica: number): number {
    return this.#replicas[this.#indexes.get(replica) ?? -1]?.end ?? 0;
  }

  /** Encodes the snapshot for {@link readBase}. */
  bytes(): Uint8Array {
    const writer = new ByteWriter(this.text.length + 1024);
    writer.integer(this.#replicas.length);
    for (const { replica, count, end } of this.#replicas) {
      writer.integer(replica);
      writer.integer(count);
      writer.integer(end);
    }
    writer.integer(this.#indexes.get(this.last.replica) as number);
    writer.integer(this.#starts.length);
    const expected = this.#replicas.map(() => 0);
    for (let run = 0; run < this.#starts.length; run += 1) {
      const author = this.#authors.at(run);
      const sequence = this.#sequences.at(run);
      const count = this.#endOf(run) - this.#starts.at(run);
      writer.integer(author);
      writer.signed(sequence - (expected[author] as number));
      writer.integer(count);
      expected[author] = sequence + count;
    }
    writer.integer(this.text.length);
    writeText(writer, this.text);
    return writer.take();
  }

  /** Appends a run of characters, merging it into the previous run if the ids are consecutive. */
  #append(author: number, sequence: number, start: number): void {
    const last = this.#starts.length - 1;
    const next = this.#sequences.at(last) + start - this.#starts.at(last);
    if (last >= 0 && this.#authors.at(last) === author && next === sequence) return;
    this.#starts.push(start);
    this.#authors.push(author);
    this.#sequences.push(sequence);
  }

  #endOf(run: number): number {
    return run + 1 < this.#starts.length ? this.#starts.at(run + 1) : this.text.length;
  }

  /** Throws if the `nth` run in id order overlaps the run before it. */
  #checkDisjoint(nth: number): void {
    const before = this.#byId[nth - 1] as number;
    const run = this.#byId[nth] as number;
    if (this.#authors.at(before) !== this.#authors.at(run)) return;
    const end = this.#sequences.at(before) + this.#endOf(before) - this.#starts.at(before);
    if (end > this.#sequences.at(run)) throw malformed('duplicate character id');
  }
}

/**
 * Decodes and validates an untrusted snapshot in the encoding of {@link BaseSnapshot.bytes}.
 * @throws {CrdtError} `CRDT_MALFORMED`
 */
export function readBase(bytes: Uint8Array): BaseSnapshot {
  const reader = new ByteReader(bytes);
  const replicas: PrunedReplica[] = [];
  for (let rest = reader.atMost(reader.remaining, 'the number of replicas'); rest > 0; rest -= 1) {
    const replica = reader.atMost(MAX_REPLICA, 'a replica');
    const count = reader.atMost(MAX_EVENTS, 'the number of events');
    if (count === 0) throw malformed('a replica without events');
    replicas.push({ replica, count, end: reader.atMost(MAX_EVENTS, 'a position') });
  }
  const last = replicas[reader.integer()];
  if (last === undefined) throw malformed('invalid last event');

  // A run's sequence is stored relative to the end of its author's previous run.
  const characters: CharacterRun[] = [];
  const expected = replicas.map(() => 0);
  for (let rest = reader.atMost(reader.remaining, 'the number of runs'); rest > 0; rest -= 1) {
    const author = reader.integer();
    const pruned = replicas[author];
    if (pruned === undefined) throw malformed('unknown author');
    const sequence = (expected[author] as number) + reader.signed();
    const count = reader.atMost(MAX_EVENTS, 'the length of a run');
    if (sequence < 0 || count === 0) throw malformed('invalid character run');
    characters.push({ replica: pruned.replica, sequence, count });
    expected[author] = sequence + count;
  }

  const text = readText(reader, reader.atMost(MAX_EVENTS, 'the length of the text'));
  reader.finish();
  return new BaseSnapshot({ replicas, lastReplica: last.replica, text, characters });
}
