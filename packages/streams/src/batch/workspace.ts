/** What the operators of one task attempt share: its memory budget, and the runs that it spills. */
import { decodePage, encodePage } from './pages.ts';
import type { Order } from './plan.ts';
import {
  type BlockRange,
  type Location,
  linesOf,
  type ReadBlocks,
  readSegment,
  type Segment,
  SegmentWriter,
} from './segments.ts';
import { type EncodedGroup, type Group, mergeRuns, type Pages } from './shuffle.ts';

/**
 * The most sorted runs that are merged in one pass. The limit bounds memory, because each run being
 * merged holds a page and a few blocks.
 */
export const MAX_FAN_IN = 64;
const MERGED_LINE_LENGTH = 8_192;

export interface BlockIo {
  readonly readBlocks: ReadBlocks;
  /** Stores consecutive blocks of this attempt. */
  writeBlocks(first: number, blocks: Uint8Array[]): Promise<void>;
}

export class Workspace {
  readonly memoryBytes: number;
  readonly writer: SegmentWriter;
  /** How often the memory budget forced data to the scratch store. */
  spills = 0;
  readonly #location: Location;
  readonly #io: BlockIo;

  constructor(location: Location, memoryBytes: number, io: BlockIo) {
    this.memoryBytes = memoryBytes;
    this.writer = new SegmentWriter((first, blocks) => io.writeBlocks(first, blocks));
    this.#location = location;
    this.#io = io;
  }

  /** Writes one line of JSON per page. The run is readable after `writer.drain()`. */
  writeRun(pages: Iterable<Group[] | EncodedGroup>): Segment {
    for (const page of pages) this.writer.write(encodePage(page));
    return this.#segmentOf(this.writer.end());
  }

  lines(segment: Segment): AsyncIterable<string[]> {
    return linesOf(readSegment(segment, this.#io.readBlocks));
  }

  /** Reads runs one after another. */
  async *read(runs: readonly Segment[]): Pages {
    for (const run of runs) {
      for await (const lines of this.lines(run)) {
        for (const line of lines) yield decodePage(line);
      }
    }
  }

  /**
   * Merges sorted runs. With more than `MAX_FAN_IN` of them, it first merges groups of runs into
   * longer runs, and yields nothing until that is done.
   */
  async *merge(sorted: readonly Segment[], order: Order): Pages {
    const mergeOf = (runs: readonly Segment[]): Pages =>
      mergeRuns(
        runs.map((run) => this.read([run])),
        order,
      );
    const runs = [...sorted];
    // Merging neighbours in place keeps the order of equal keys.
    for (let at = 0; runs.length > MAX_FAN_IN; at = at + 2 < runs.length ? at + 1 : 0) {
      const count = Math.min(MAX_FAN_IN, runs.length - MAX_FAN_IN + 1);
      for await (const page of mergeOf(runs.slice(at, at + count))) {
        this.#writeMerged(page);
        if (this.writer.needsDrain) await this.writer.drain();
      }
      runs.splice(at, count, this.#segmentOf(this.writer.end()));
      await this.writer.drain();
      this.spills += 1;
    }
    yield* mergeOf(runs);
  }

  /**
   * Writes a merged page as several short lines. A merged page can be as large as one page of every
   * input run together, so without this, pages would grow with each pass.
   */
  #writeMerged(page: readonly Group[]): void {
    let line = '';
    for (const [index, group] of page.entries()) {
      line += `${line === '' ? '[' : ','}${JSON.stringify(group)}`;
      if (line.length < MERGED_LINE_LENGTH && index < page.length - 1) continue;
      this.writer.write(`${line}]\n`);
      line = '';
    }
  }

  #segmentOf(range: BlockRange): Segment {
    return { ...this.#location, ...range };
  }
}
