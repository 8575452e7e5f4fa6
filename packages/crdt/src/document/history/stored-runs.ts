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
import { countWhile } from '@ds/internal';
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
import { MAX_EVENTS } from '../../text/update.ts';
import type { Commits } from './commits.ts';
import type { Cooperative } from './cooperative-scheduling.ts';
import { PackedBytes, writePacked } from './packed-bytes.ts';

const PAGE_RUNS = 64;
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
  /** Empty until the page is decoded. */
  readonly runs: number[];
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
  readonly #first: number;
  readonly #end: number;
  readonly #bytes: PackedBytes;
  /** Undefined once decoded. */
  readonly #pages: (Page | undefined)[] = [];
  readonly #sharesOf: Share[][] = [];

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
        const share = { author, page: this.#pages.length, sequence, events, runs: [] };
        shares.push(share);
        (this.#sharesOf[author] ??= []).push(share);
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
    const page = Math.floor((run - this.#first) / PAGE_RUNS);
    if (page < 0 || this.#pages[page] === undefined) return false;
    this.#commits.readStored(() => this.#decodePage(page));
    return true;
  }

  eventOf(author: number, sequence: number): number {
    const shares = this.#sharesOf[author] ?? [];
    const share = shares[countWhile(shares, (each) => each.sequence <= sequence) - 1];
    if (share === undefined) return BEGINNING;

    const { runs, page } = share;
    const { starts, sequences } = this.#columns;
    this.decode(this.#first + page * PAGE_RUNS);
    const run = runs[countWhile(runs, (each) => sequences.at(each) <= sequence) - 1] as number;
    return starts.at(run) + sequence - sequences.at(run);
  }

  #decodePage(page: number): void {
    const { shares, from, to } = this.#pages[page] as Page;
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
      share.runs.push(run);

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
  pieceBytes: number,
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
  yield* writePacked(writer, pages.view(), pieceBytes);
}
