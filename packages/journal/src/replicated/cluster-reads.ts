/** Reads of the replicated journal: from the local state machine, or through a member. */
import type { PageReader, ReadCursor } from '../embedded/page-reader.ts';
import type { ReadOptions } from '../journal.ts';
import type { NextPage } from '../pages.ts';
import { type JournalMachine, MachineReads, type MachineReadsOptions } from './machine-reads.ts';
import { decodeNumber, decodePage, encodeQuery, type ReadQuery } from './read-messages.ts';

/** Every read is linearizable: it reflects all previously acknowledged writes. */
export interface Reads {
  head(stream: string): Promise<number>;
  checkpoint(consumer: string): Promise<number>;
  open(options: ReadOptions): { readonly next: NextPage; readonly end: () => void };
  close(): void;
}

interface Waiting {
  readonly signal?: AbortSignal | undefined;
}

type Query = (request: Uint8Array, options: Waiting) => Promise<Uint8Array>;

export interface LocalReadsOptions extends Omit<MachineReadsOptions, 'maxPageBytes'> {
  readonly machine: JournalMachine;
  readonly readIndex: (options: Waiting) => Promise<unknown>;
}

/** A page is decoded in one turn of the event loop, and a further local page costs no round trip. */
const LOCAL_PAGE_BYTES = 2 ** 18;

export class LocalReads implements Reads {
  readonly #reads: MachineReads;
  readonly #readIndex: LocalReadsOptions['readIndex'];

  constructor({ machine, clock, readIndex }: LocalReadsOptions) {
    this.#reads = new MachineReads({ machine, clock, maxPageBytes: LOCAL_PAGE_BYTES });
    this.#readIndex = readIndex;
  }

  async head(stream: string): Promise<number> {
    await this.#readIndex({});
    return this.#reads.head(stream);
  }

  async checkpoint(consumer: string): Promise<number> {
    await this.#readIndex({});
    return this.#reads.checkpoint(consumer);
  }

  open(options: ReadOptions): ReturnType<Reads['open']> {
    let reader: PageReader | undefined;
    const next: NextPage = async (ending) => {
      if (reader === undefined) await this.#readIndex({ signal: ending });
      await this.#reads.ready();
      ending.throwIfAborted();
      reader ??= this.#reads.pages(options);
      const { done, value } = await reader.next();
      return done ? undefined : value;
    };
    return { next, end: () => void reader?.return() };
  }

  close(): void {
    this.#reads.close();
  }
}

export class RemoteReads implements Reads {
  readonly #query: Query;

  constructor(query: Query) {
    this.#query = query;
  }

  head(stream: string): Promise<number> {
    return this.#number(['head', stream]);
  }

  checkpoint(consumer: string): Promise<number> {
    return this.#number(['checkpoint', consumer]);
  }

  open({ limit, ...options }: ReadOptions): ReturnType<Reads['open']> {
    let place: ReadCursor | undefined;
    let left = limit ?? Number.POSITIVE_INFINITY;
    const next: NextPage = async (signal) => {
      while (left > 0) {
        const asked = limit === undefined ? options : { ...options, limit: left };
        const request = encodeQuery(['page', asked, place]);
        const answer = decodePage(await this.#query(request, { signal }));
        place = answer.place;
        left -= answer.records.length;
        if (answer.state === 'more') return answer.records;
        if (answer.state === 'end') return undefined;
      }
      return undefined;
    };
    return { next, end: () => {} };
  }

  close(): void {}

  async #number(request: ReadQuery): Promise<number> {
    return decodeNumber(await this.#query(encodeQuery(request), {}));
  }
}
