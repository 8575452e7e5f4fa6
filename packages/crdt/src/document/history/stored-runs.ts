/**
 * The runs of an event graph that came with a save. They are stored in pages, and a page is decoded into
 * the graph's arrays when one of its runs is first needed.
 *
 * A directory lists the *shares* of each page: how many of its events each author made. The sums of the
 * shares lead from an event's number, and also from its id, to its page.
 *
 * Invariant: until a page is decoded, all its runs seem to start at its first event. The graph's binary
 * search for an event therefore ends in the right page.
 * Cost: O(shares) to open, and O(its runs) to decode a page.
 */
import { type ByteReader, ByteWriter } from '../../encoding/bytes.ts';
import {
  encodeIntegers,
  IntegerReader,
  pushList,
  readBytes,
  writeBytes,
} from '../../encoding/integers.ts';
import { checkSave } from '../../errors.ts';
import { BEGINNING, type LazyRuns, type RunColumns } from '../../text/event-graph.ts';
import { Int32Vector } from '../../text/int32-vector.ts';
import { MAX_EVENTS } from '../../text/update.ts';
import type { Commits } from './commits.ts';
import type { Cooperative } from './cooperative-scheduling.ts';
import { type MinGain, PackedBytes, SMALL_PIECE, writePacked } from './packed-bytes.ts';

const PAGE_BITS = 6;
const PAGE_RUNS = 2 ** PAGE_BITS;
/** A run's first integer is four times its share, plus its number of parents or this. */
const MANY_PARENTS = 3;

/** The events of one author in one page. */
interface Share {
  /** The author's index in the graph. */
  readonly author: number;
  readonly page: number;
  /** The sequence of the first event, and the number of events. */
  readonly sequence: number;
  readonly events: number;
  /** The first event and the first sequence of each of its runs. Empty until the page is decoded. */
  readonly starts: Int32Vector;
  readonly sequences: Int32Vector;
}

interface Page {
  readonly shares: readonly Share[];
  /** The range of its bytes. */
  readonly from: number;
  readonly to: number;
}

export class StoredRuns implements LazyRuns {
  readonly #commits: Commits;
  readonly #columns: RunColumns;
  /** The range of the stored runs. A base snapshot is a run before them. */
  readonly #first: number = 0;
  readonly #end: number = 0;
  readonly #bytes: PackedBytes;
  /** Undefined once decoded. */
  readonly #pages: (Page | undefined)[] = [];
  /** For each author, its shares and their first sequences. */
  readonly #sharesOf: { readonly shares: Share[]; readonly sequences: Int32Vector }[] = [];

  /** Adds the runs to the graph of `commits`, which must know their authors. */
  constructor(reader: ByteReader, commits: Commits) {
    const { graph, heights } = commits;
    const directory = new IntegerReader(readBytes(reader));
    this.#commits = commits;
    this.#bytes = new PackedBytes(reader);
    const { starts, replicas, sequences, parents, parentEnds, counts, lasts } = (this.#columns =
      graph.columns);

    const heads = directory.list();
    const newest = directory.list();
    const runs = directory.next();
    checkSave(runs >= 0 && runs <= this.#bytes.length);
    this.#first = graph.runs;
    const end = (this.#end = graph.runs + runs);
    for (const column of [starts, replicas, sequences, parentEnds, heights]) column.resize(end);

    let { length } = graph;
    let allParents = 0;
    for (let run = this.#first, to = 0; run < end; run += PAGE_RUNS) {
      const from = to;
      to += directory.next();
      const ownParents = directory.next();
      allParents += ownParents;
      checkSave(ownParents >= 0 && allParents <= this.#bytes.length);
      starts.values.fill(length, run, run + PAGE_RUNS);
      parentEnds.values.fill(allParents, run, run + PAGE_RUNS);

      const shares: Share[] = [];
      for (let rest = directory.next(); rest > 0; rest -= 1) {
        const author = directory.next();
        const events = directory.next();
        const sequence = counts[author] as number;
        length += events;
        checkSave(events > 0 && sequence + events <= MAX_EVENTS && length <= MAX_EVENTS);
        counts[author] = sequence + events;
        const share = {
          author,
          page: this.#pages.length,
          sequence,
          events,
          starts: new Int32Vector(),
          sequences: new Int32Vector(),
        };
        shares.push(share);
        const own = (this.#sharesOf[author] ??= { shares: [], sequences: new Int32Vector() });
        own.shares.push(share);
        own.sequences.push(sequence);
      }
      checkSave(shares.length > 0);
      this.#pages.push({ shares, from, to });
    }
    parents.resize(allParents);

    checkSave(heads.every((head, nth) => head > (heads[nth - 1] ?? BEGINNING)));
    checkSave((heads.at(-1) ?? BEGINNING) === length - 1 && newest.length === lasts.length);
    newest.forEach((event, author) => {
      checkSave(event >= BEGINNING && event < length);
      lasts[author] = event;
    });
    graph.resume(this, length, heads);
  }

  decode(run: number): boolean {
    // Every lookup of an event comes here, and most are for a new run.
    if (run >= this.#end || run < this.#first) return false;
    const page = (run - this.#first) >> PAGE_BITS;
    if (this.#pages[page] === undefined) return false;
    this.#decodeOrClose(page);
    return true;
  }

  eventOf(author: number, sequence: number): number {
    const own = this.#sharesOf[author];
    const nth = own?.sequences.lastAtMost(sequence) ?? -1;
    if (own === undefined || nth < 0) return BEGINNING;

    const { page, starts, sequences } = own.shares[nth] as Share;
    if (this.#pages[page]) this.#decodeOrClose(page);
    const run = sequences.lastAtMost(sequence);
    return starts.at(run) + sequence - sequences.at(run);
  }

  /** A method of its own, because a closure would make its callers allocate on each call. */
  #decodeOrClose(page: number): void {
    this.#commits.readStored(() => this.#decodePage(page));
  }

  #decodePage(page: number): void {
    const { shares, from, to } = this.#pages[page] as Page;
    // An attempt that has failed has left the page's columns half written.
    checkSave(shares.every((share) => share.starts.length === 0));
    const { starts, replicas, sequences, parents, parentEnds } = this.#columns;
    const { heights, baseEvents } = this.#commits;
    const rows = new IntegerReader(this.#bytes.slice(from, to));
    const first = this.#first + page * PAGE_RUNS;
    const end = Math.min(first + PAGE_RUNS, this.#end);
    const parentsEnd = parentEnds.at(first);
    // Later events follow a base snapshot in the total order, which keeps its items free of cycles.
    const minHeight = baseEvents > 0 ? heights.at(0) + baseEvents : 0;
    const done = shares.map(() => 0);
    let start = starts.at(first);
    let at = first > 0 ? parentEnds.at(first - 1) : 0;
    let height = 0;

    for (let run = first; run < end; run += 1) {
      const code = rows.next();
      const length = rows.next();
      height += rows.next();
      const share = shares[code >> 2];
      checkSave(share && length > 0 && height >= minHeight);
      starts.values[run] = start;
      replicas.values[run] = share.author;
      sequences.values[run] = share.sequence + (done[code >> 2] as number);
      heights.values[run] = height;
      share.starts.push(start);
      share.sequences.push(sequences.at(run));

      let rest = (code & 3) === MANY_PARENTS ? rows.next() : code & 3;
      for (let last = BEGINNING; rest > 0; rest -= 1) {
        const parent = start - rows.next();
        checkSave(parent > last && parent < start && at < parentsEnd);
        parents.values[at++] = last = parent;
      }
      parentEnds.values[run] = at;

      (done[code >> 2] as number) += length;
      start += length;
      height += length;
    }
    checkSave(at === parentsEnd && shares.every(({ events }, nth) => events === done[nth]));
    this.#pages[page] = undefined;
  }
}

/** Writes the runs after the base snapshot, for {@link StoredRuns}. */
export function* writeRuns(
  writer: ByteWriter,
  { graph, heights, baseEvents }: Commits,
  minGain: MinGain,
): Cooperative<void> {
  const { replicas, lasts } = graph.columns;
  const first = baseEvents > 0 ? 1 : 0;
  const directory: number[] = [];
  pushList(directory, graph.heads);
  pushList(directory, lasts);
  directory.push(graph.runs - first);

  const pages = new ByteWriter();
  for (let run = first; run < graph.runs;) {
    const rows: number[] = [];
    const authors: number[] = [];
    const events: number[] = [];
    let allParents = 0;
    let height = 0;
    for (const stop = Math.min(run + PAGE_RUNS, graph.runs); run < stop; run += 1) {
      const { start, end, parents } = graph.run(run);
      let share = authors.indexOf(replicas.at(run));
      if (share < 0) share = authors.push(replicas.at(run)) - 1;
      events[share] = (events[share] ?? 0) + end - start;
      allParents += parents.length;

      const code = 4 * share + Math.min(parents.length, MANY_PARENTS);
      rows.push(code, end - start, heights.at(run) - height);
      if (parents.length >= MANY_PARENTS) rows.push(parents.length);
      for (const parent of parents) rows.push(start - parent);
      height = heights.at(run) + end - start;
    }

    const bytes = encodeIntegers(rows);
    pages.bytes(bytes);
    directory.push(bytes.length, allParents, authors.length);
    authors.forEach((author, share) => void directory.push(author, events[share] as number));
    if ((run - first) % (32 * PAGE_RUNS) === 0) yield;
  }
  writeBytes(writer, encodeIntegers(directory));
  yield* writePacked(writer, pages.view(), minGain, SMALL_PIECE);
}
