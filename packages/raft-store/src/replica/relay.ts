/**
 * The transactional outbox: how a transaction on a store adds a job to a queue in the journal.
 *
 * The store and the journal are different Raft groups, so no single commit can change both. Instead,
 * the commit appends the journal's records to the *outbox* of a shard, atomically with its other
 * writes. The shard's leader then *relays* them:
 *
 * 1. Read the shard's last *receipt* from the journal. It says how far the outbox has been relayed.
 * 2. Append the following entries to their streams, together with a new receipt. The append is
 *    atomic, and expects the version of the receipt from step 1.
 * 3. Later, delete the relayed entries from the outbox.
 *
 * Invariant: the journal has exactly the entries before its last receipt, each once and in order.
 * A deposed leader, or an append that is repeated after a timeout, expects an old receipt and so
 * adds nothing. This does not rely on the ids of records, which the journal forgets when a queue
 * trims its stream.
 */
import { sleep } from '@ds/clock';
import type { Journal, JournalRecord, NewRecord, StreamWrite } from '@ds/journal';
import type { Router } from '../coordinator/router.ts';
import { decodePayload, MAX_PAYLOAD_BYTES, type OutboxEntry } from '../format/outbox.ts';
import { codeOf, messageOf } from '../waiting.ts';
import { POLL_MS, type ShardServer } from './server.ts';

/** The part of a journal that a relay uses. */
export type RelayJournal = Pick<Journal<never>, 'append' | 'read' | 'retain'>;

export interface RelayParts {
  readonly server: ShardServer;
  readonly router: Router;
  journal(): RelayJournal;
  onFailure(error: unknown): void;
}

export interface Receipt {
  /** Of the receipt's record in its stream; 0 before the first. */
  readonly version: number;
  /** The journal has the entries before this offset. */
  readonly end: number;
  /** The time of the last of them. */
  readonly timeMs: number;
}

/** The category of the receipts' streams. */
const RECEIPTS = 'ds-outbox';
const ENTRIES_PER_APPEND = 500;
/** Covers the framing that the journal adds to an entry. */
const ENTRY_OVERHEAD_BYTES = 24;
const ENTRIES_PER_TRIM = 1_000;
const RECEIPTS_PER_TRIM = 256;
/**
 * A pause after each append lets the next one carry the entries of many commits. It grows with the
 * load, because an append is a round of Raft however few entries it has.
 */
const MIN_LINGER_MS = 5;
const MAX_LINGER_MS = 30;
const LINGER_MS_PER_ENTRY = 1;

export class Relay {
  readonly #parts: RelayParts;
  #isRunning = false;

  constructor(parts: RelayParts) {
    this.#parts = parts;
  }

  /** Starts to relay if this replica leads. After a failure, the next tick begins at step 1. */
  tick(): void {
    const { server, onFailure } = this.#parts;
    if (this.#isRunning || !server.isLeader || server.machine.state.outbox.end === 0) return;
    this.#isRunning = true;
    void this.#run()
      .catch((error) => {
        // The journal has no quorum, or another leader has relayed meanwhile.
        const isTransient = /^(JOURNAL_(FAILED|CONFLICT|CLOSED)|RAFT_)/.test(String(codeOf(error)));
        if (!isTransient && server.isLeader && !server.isClosed) onFailure(error);
      })
      .finally(() => {
        this.#isRunning = false;
      });
  }

  async #run(): Promise<void> {
    const { server, router } = this.#parts;
    const { outbox } = server.machine.state;
    let receipt = await this.#lastReceipt();
    // This replica then has every entry that the receipt covers, unless the shard has lost it.
    await server.confirm();
    let next = await this.#whenApplied(() => this.firstUnrelayed(receipt));
    if (next < receipt.end) receipt = await this.append(receipt, next, []);
    while (server.isLeader) {
      server.relayedEnd = next;
      const hasWork = await server.until(POLL_MS, () => outbox.end > next);
      if (next - outbox.start >= (hasWork ? ENTRIES_PER_TRIM : 1)) await this.#trim(next);
      if (!hasWork) continue;
      const entries = await this.#whenApplied(() => this.#entriesFrom(next));
      // A later leader has relayed and trimmed them.
      if (entries.length === 0) return;
      receipt = await this.#relay(receipt, next, entries);
      next = receipt.end;
      server.relayedEnd = next;
      // A backlog, or a stream of large entries, fills the next append without a pause.
      if (outbox.end - next >= ENTRIES_PER_APPEND || bytesIn(entries) > MAX_PAYLOAD_BYTES / 4)
        continue;
      const lingerMs = Math.min(
        MIN_LINGER_MS + LINGER_MS_PER_ENTRY * (entries.length - 1),
        MAX_LINGER_MS,
      );
      await sleep(router.clock, lingerMs, router.closed);
    }
  }

  /**
   * Normally the end of the receipt. But a forced promotion can lose entries that were relayed, and
   * the shard then uses their offsets again. The entries since the promotion have later times.
   */
  firstUnrelayed(receipt: Receipt): number {
    const { reader, state } = this.#parts.server.machine;
    const { start, end } = state.outbox;
    // Everything that the receipt covers has been trimmed, so every stored entry is new.
    if (receipt.end <= start) return start;
    const timeAt = (offset: number): number => {
      const [entry] = state.outbox.entriesFrom(reader, offset);
      return entry!.timeMs;
    };
    // The shard has the receipt's last entry, and it is the same entry, not a later one at its
    // offset.
    if (receipt.end <= end && timeAt(receipt.end - 1) === receipt.timeMs) return receipt.end;
    // The shard has lost entries. Those that it has written since are later than the receipt.
    let offset = Math.min(end, receipt.end);
    while (offset > start && timeAt(offset - 1) > receipt.timeMs) offset -= 1;
    return offset;
  }

  /** Step 2. `entries` start at the offset `first`. */
  async append(last: Receipt, first: number, entries: readonly OutboxEntry[]): Promise<Receipt> {
    const byStream = new Map<string, NewRecord[]>();
    for (const { payload } of entries) {
      if (payload.length === 0) continue;
      const { stream, records } = decodePayload(payload);
      if (!byStream.has(stream)) byStream.set(stream, []);
      for (const record of records) byStream.get(stream)!.push(record);
    }
    const end = first + entries.length;
    const timeMs = entries.at(-1)?.timeMs ?? last.timeMs;
    const writes: StreamWrite[] = [...byStream].map(([stream, records]) => ({ stream, records }));
    const records = [{ type: 'relayed', data: { format: 1, end, timeMs } }];
    writes.push({ stream: this.#stream, expectedVersion: last.version, records });
    const journal = this.#parts.journal();
    await journal.append(writes, { signal: this.#parts.router.closed });
    const version = last.version + 1;
    if (version % RECEIPTS_PER_TRIM === 0) await journal.retain(this.#stream, { maxRecords: 1 });
    return { version, end, timeMs };
  }

  /**
   * A coordinator validates its records, so only a faulty client can store some that the journal
   * rejects. They are reported and skipped, because they would block all later entries for ever.
   */
  async #relay(last: Receipt, first: number, entries: readonly OutboxEntry[]): Promise<Receipt> {
    try {
      return await this.append(last, first, entries);
    } catch (error) {
      if (!['RangeError', 'TypeError', 'SyntaxError'].includes(Object(error).name)) throw error;
      if (entries.length > 1)
        return this.#relay(last, first, entries.slice(0, entries.length >> 1));
      const skipped = { timeMs: entries[0]!.timeMs, payload: new Uint8Array(0) };
      const receipt = await this.append(last, first, [skipped]);
      const message = `entry ${first} of the outbox is malformed, and was skipped: ${messageOf(error)}`;
      this.#parts.onFailure(new Error(message, { cause: error }));
      return receipt;
    }
  }

  /** Step 1. */
  async #lastReceipt(): Promise<Receipt> {
    const { journal, router } = this.#parts;
    const last = { stream: this.#stream, reverse: true, limit: 1, signal: router.closed };
    for await (const [record] of journal().read(last)) return readReceipt(record!);
    return { version: 0, end: 0, timeMs: 0 };
  }

  /** Step 3. A step that is refused is repeated later. */
  async #trim(argument: number): Promise<void> {
    const { server, router } = this.#parts;
    const { shard, config } = server.machine.state;
    const step = { type: 'sweep', task: 'trim-outbox', argument, lower: '', upper: '' } as const;
    const { batcher } = router.route(shard);
    await batcher.submit({ ...step, epoch: config!.epoch }, router.begin().deadlineMs);
  }

  #entriesFrom(offset: number): OutboxEntry[] {
    const { reader, state } = this.#parts.server.machine;
    if (offset < state.outbox.start) return [];
    const entries: OutboxEntry[] = [];
    let bytes = 0;
    for (const entry of state.outbox.entriesFrom(reader, offset)) {
      bytes += entry.payload.length + ENTRY_OVERHEAD_BYTES;
      if (bytes > MAX_PAYLOAD_BYTES && entries.length > 0) break;
      if (entries.push(entry) === ENTRIES_PER_APPEND) break;
    }
    return entries;
  }

  /** While a batch is being applied, the bounds in memory are ahead of the stored entries. */
  async #whenApplied<T>(read: () => T): Promise<T> {
    const { server } = this.#parts;
    let result: T | undefined;
    const tryToRead = (): boolean => {
      if (!server.machine.isApplying) result = read();
      return result !== undefined;
    };
    while (!(await server.until(POLL_MS, tryToRead))) this.#parts.router.closed.throwIfAborted();
    return result!;
  }

  /** A shard that is removed and added again counts its offsets from 0, in a stream of its own. */
  get #stream(): string {
    const { shard, config } = this.#parts.server.machine.state;
    const createdIn = config!.creationEpochs?.[shard] ?? 0;
    return `${RECEIPTS}/${this.#parts.router.storeId}.${shard}.${createdIn}`;
  }
}

export function readReceipt({
  stream,
  version,
  data,
}: Pick<JournalRecord, 'stream' | 'version' | 'data'>): Receipt {
  const { format, end, timeMs } = Object(data);
  if (format === 1) return { version, end, timeMs };
  throw new Error(`the last record of '${stream}' is not a receipt of this release`);
}

function bytesIn(entries: readonly OutboxEntry[]): number {
  return entries.reduce((sum, { payload }) => sum + payload.length, 0);
}
