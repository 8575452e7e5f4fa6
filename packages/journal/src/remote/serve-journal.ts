/** The server of the remote journal. It serves every peer that the transport authenticates. */

import type { Clock } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import {
  assertArgument,
  CLOCK,
  callable,
  checkOptions,
  name as nameKind,
  object,
  required,
  TRANSPORT,
} from '@ds/internal';
import { type NodeId, Requests, type Transport } from '@ds/transport';
import { measurePlain } from '@ds/transport/internal';
import { JournalError } from '../errors.ts';
import type {
  CheckpointUpdate,
  DeleteStreamOptions,
  Journal,
  JournalRecord,
  ReadOptions,
  Retention,
} from '../journal.ts';
import {
  decodeRequest,
  decodeResponse,
  decodeWrites,
  encodeError,
  encodeJournalRecord,
  type PageMessage,
  REQUESTS,
  type Request,
  type Response,
} from './messages.ts';

/** Options of {@link serveJournal}. */
export interface ServeJournalOptions {
  /** Stays open when the server closes. */
  readonly journal: Journal<never>;
  /**
   * Every authenticated peer of this transport may read, append and delete. Each may have up to
   * 1,000 open readers.
   */
  readonly transport: Transport;
  /** The transport channel, which must be equal on the server and its clients. @default 'journal' */
  readonly name?: string | undefined;
  /** Drives timeouts. @default systemClock */
  readonly clock?: Clock | undefined;
  /** Accepted so that all components take the same ports. The server draws no random numbers. */
  readonly random?: (() => number) | undefined;
}

/** The handle that {@link serveJournal} returns. */
export interface ServedJournal extends Disposable {
  /** Returns the number of readers that clients have open. */
  status(): { readonly readers: number };
  /** Stops serving. */
  close(): void;
}

/** Maximum duration of a long poll, so that the client notices a lost response. */
const MAX_WAIT_MS = 5_000;
const MAX_READERS_OF_PEER = 1_000;
/** Reserved for the envelope around a page's records. */
const ENVELOPE_BYTES = 1_024;

/** The server-side state of one remote read. */
interface Reader {
  readonly pages: AsyncIterator<readonly JournalRecord[]>;
  /** The pending request for the next page. */
  coming: Promise<IteratorResult<readonly JournalRecord[]>> | undefined;
  hasCome: boolean;
  /** Ends the current long poll. */
  wake?: () => void;
  left: readonly JournalRecord[];
}

/** Serves a journal to the peers of a transport, which call `connectJournal`. */
export function serveJournal(options: ServeJournalOptions): ServedJournal {
  const given = checkOptions('serveJournal', options, {
    journal: required(object<Journal<never>>('a Journal', 'append', 'read', 'checkpoint')),
    transport: required(TRANSPORT),
    name: nameKind,
    clock: CLOCK,
    random: callable,
  });
  return new JournalServer(given);
}

class JournalServer implements ServedJournal {
  readonly #journal: Journal<never>;
  readonly #clock: Clock;
  readonly #requests: Requests<Request, Response>;
  readonly #readers = new Map<NodeId, Map<unknown, Reader>>();
  readonly #maxPageBytes: number;
  readonly #unsubscribe: () => void;

  constructor({
    journal,
    transport,
    name = REQUESTS,
    clock = recoveringClock(),
  }: ServeJournalOptions) {
    this.#journal = journal;
    this.#clock = clock;
    this.#maxPageBytes = transport.maxMessageBytes - ENVELOPE_BYTES;
    // A server sends no requests, and so needs no random ids.
    const random = (): number => 0;
    this.#requests = new Requests({
      transport,
      clock,
      random,
      name,
      decodeRequest,
      decodeResponse,
    });
    this.#unsubscribe = transport.onPeer(({ kind, peer }) => {
      if (kind === 'down') this.#endReaders(peer);
    });
    this.#requests.serve(async (from, request) => {
      try {
        return ['done', (await this.#answer(from, request)) ?? null];
      } catch (error) {
        return encodeError(error);
      }
    });
  }

  status(): { readonly readers: number } {
    return { readers: [...this.#readers.values()].reduce((sum, { size }) => sum + size, 0) };
  }

  close(): void {
    this.#unsubscribe();
    for (const peer of this.#readers.keys()) this.#endReaders(peer);
    this.#requests.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  /** The journal validates the arguments, as it does for local callers. */
  async #answer(from: NodeId, [operation, ...given]: Request): Promise<unknown> {
    const journal = this.#journal;
    const [first, second, third] = given;
    switch (operation) {
      case 'append': {
        const { position, versions, added } = await journal.append(decodeWrites(first));
        return [position, versions, added];
      }
      case 'head':
        return journal.head(first as string);
      case 'deleteStream':
        return journal.deleteStream(first as string, second as DeleteStreamOptions | undefined);
      case 'retain':
        return journal.retain(first as string, second as Retention);
      case 'checkpoint':
        return journal.checkpoint(first as string);
      case 'moveCheckpoint':
        return journal.moveCheckpoint(first as string, second as CheckpointUpdate);
      case 'read':
        return this.#open(from, first, second as ReadOptions, third);
      case 'next':
        return this.#next(this.#readerOf(from, first), second);
      case 'end':
        return this.#end(from, first);
      default:
        throw new TypeError(`unknown journal operation '${operation.slice(0, 40)}'`);
    }
  }

  #open(from: NodeId, id: unknown, options: ReadOptions, waitMs: unknown): Promise<PageMessage> {
    // End any earlier reader that has this id. A client that has restarted numbers its readers from
    // 0 again, so the id may still belong to a reader from before the restart.
    this.#end(from, id);
    const readers = this.#readers.get(from) ?? new Map<unknown, Reader>();
    if (readers.size >= MAX_READERS_OF_PEER) {
      throw new RangeError(
        `'${from}' has ${readers.size} open readers, which is the limit; close some`,
      );
    }
    const pages = this.#journal.read(options)[Symbol.asyncIterator]();
    const reader: Reader = { pages, coming: undefined, hasCome: false, left: [] };
    this.#readers.set(from, readers.set(id, reader));
    return this.#next(reader, waitMs);
  }

  #readerOf(from: NodeId, id: unknown): Reader {
    const reader = this.#readers.get(from)?.get(id);
    if (reader !== undefined) return reader;
    throw new JournalError(
      'JOURNAL_FAILED',
      'the connection was lost during the read; start the read again',
    );
  }

  async #next(reader: Reader, waitMs: unknown): Promise<PageMessage> {
    assertArgument(typeof waitMs === 'number' && waitMs > 0, 'waitMs must be a positive number');
    if (reader.left.length === 0) {
      reader.coming ??= this.#ask(reader);
      if (!reader.hasCome) await this.#wait(reader, Math.min(waitMs, MAX_WAIT_MS));
      if (!reader.hasCome) return 'later';
      const result = await reader.coming;
      reader.coming = undefined;
      if (result.done) return 'end';
      reader.left = result.value;
    }
    return this.#part(reader);
  }

  /** Takes as many buffered records as fit in one message. */
  #part(reader: Reader): unknown[] {
    const part: unknown[] = [];
    let bytes = 0;
    for (const record of reader.left) {
      const encoded = encodeJournalRecord(record);
      const size = measurePlain(encoded);
      bytes += size;
      if (bytes > this.#maxPageBytes && part.length > 0) break;
      if (size > this.#maxPageBytes) throw tooLong(record, size, this.#maxPageBytes);
      part.push(encoded);
    }
    reader.left = reader.left.slice(part.length);
    return part;
  }

  #end(from: NodeId, id: unknown): void {
    const readers = this.#readers.get(from);
    void readers?.get(id)?.pages.return?.();
    readers?.delete(id);
    if (readers?.size === 0) this.#readers.delete(from);
  }

  #endReaders(peer: NodeId): void {
    for (const id of this.#readers.get(peer)?.keys() ?? []) this.#end(peer, id);
  }

  #ask(reader: Reader): Promise<IteratorResult<readonly JournalRecord[]>> {
    reader.hasCome = false;
    const coming = reader.pages.next();
    const come = (): void => {
      reader.hasCome = true;
      reader.wake?.();
    };
    coming.then(come, come);
    return coming;
  }

  /** Avoids `Promise.race`, which would leak a reaction per poll while the page stays pending. */
  async #wait(reader: Reader, delayMs: number): Promise<void> {
    let timer: { cancel(): void } | undefined;
    await new Promise<void>((resolve) => {
      reader.wake = resolve;
      timer = this.#clock.setTimer(delayMs, resolve);
    });
    timer?.cancel();
  }
}

function tooLong({ position }: JournalRecord, bytes: number, maxBytes: number): JournalError {
  const message = `the record at position ${position} takes ${bytes} bytes, but a transport message holds ${maxBytes}; raise maxMessageBytes`;
  return new JournalError('JOURNAL_FAILED', message);
}
