/**
 * The transactional outbox: appends that join a caller's transaction without locking the journal.
 *
 * 1. The caller's transaction inserts a row into `ds_outbox`. It reads nothing and takes no lock that
 *    another transaction waits for, so it works at every isolation level and may stay open.
 *    At the commit, a trigger numbers the row (tables.ts), so rows are in the order of their commits.
 * 2. After the commit, a relay deletes the row and appends its records, in one transaction.
 *
 * Invariant: a committed row is in the outbox or in its stream, never in both. Every read of the
 * stream and every append to it relays first, so it follows the transactions that committed before
 * it began. Only streams of the category `ds-inbox` take part, so that no other pays for the check.
 *
 * The caller's transaction sends no notification. One that does cannot be prepared, and commits
 * under a lock of the whole server (`PreCommit_Notify` in PostgreSQL's async.c), which every append
 * needs too. Instead, the process that inserted a row polls for the end of the transaction and
 * relays it, which wakes the live readers. If that process has
 * died, the readers' own polls find the row.
 */
import { systemClock, type Timer } from '@ds/clock';
import { backoffMs, runPolling } from '@ds/internal';
import { integers } from '@ds/internal/postgres';
import type { NewRecord, StreamWrite } from '../journal.ts';
import { appendAll } from './append.ts';
import { type GuardedWrite, hasEnded } from './caller-transaction.ts';
import { query, RolledBack, transact } from './client.ts';
import type { Database } from './connection.ts';
import { prepareRows } from './prepared-rows.ts';
import type { History } from './rollback-detection.ts';
import { HAS_INSERTED, inspectTables } from './tables.ts';

const PREFIX = 'ds-inbox/';
/** The limits of one relay transaction. A larger row is relayed on its own. */
const MAX_ROWS = 1_000;
const MAX_BYTES = 8 * 2 ** 20;
/**
 * The bounds of the interval at which this process checks whether its callers' transactions have
 * ended. The interval is short after an insert, since most transactions commit soon, and then
 * doubles.
 */
const MIN_POLL_MS = 5;
const MAX_POLL_MS = 200;
/** After this many failed polls in a row, the rows are left to the readers. */
const MAX_POLL_FAILURES = 10;
/** How often a journal without the table checks whether a migration has added it. */
const RECHECK_MS = 10_000;

interface Taken {
  readonly records: string;
  /** The number of rows that were locked, including those past `MAX_BYTES`. */
  readonly locked: string;
}

/** Whether the outbox can hold a write: JSON records for an inbox, without an expected version. */
export function fitsOutbox({ stream, expectedVersion, records }: StreamWrite): boolean {
  const isJson = records.every(({ data }) => !(data instanceof Uint8Array));
  return stream.startsWith(PREFIX) && expectedVersion === undefined && isJson;
}

function recordsOf(rows: readonly { readonly records: string }[]): NewRecord[] {
  return rows.flatMap((row) => JSON.parse(row.records) as NewRecord[]);
}

export class Outbox {
  readonly #database: Database;
  readonly #schema: string;
  readonly #history: History;
  #isAvailable: boolean;
  #checkedAtMs = systemClock.monotonic();
  /** The streams that this process has inserted rows for, by the id of the caller's transaction. */
  readonly #open = new Map<number, Set<string>>();
  #timer: Timer | undefined;
  #polling: Promise<void> | undefined;
  #pollsSinceInsert = 0;
  #pollFailures = 0;
  #isClosed = false;

  constructor(database: Database, schema: string, history: History, isAvailable: boolean) {
    this.#database = database;
    this.#schema = schema;
    this.#history = history;
    this.#isAvailable = isAvailable;
  }

  /** The last answer of `isAvailable`. */
  get wasAvailable(): boolean {
    return this.#isAvailable;
  }

  /** False if the table is missing, or this role may not use it. */
  async isAvailable(): Promise<boolean> {
    if (!this.#isAvailable && systemClock.monotonic() >= this.#checkedAtMs + RECHECK_MS) {
      this.#checkedAtMs = systemClock.monotonic();
      this.#isAvailable = (await inspectTables(this.#database, this.#schema)).may_use_outbox;
    }
    return this.#isAvailable;
  }

  /** Whether a stream may have rows in the outbox. */
  feeds(stream: string | undefined): boolean {
    if (!stream?.startsWith(PREFIX)) return false;
    // Check in the background whether a migration has added the table. An error is ignored here:
    // `query` has published it, and the caller's own statement will fail in the same way.
    if (!this.#isAvailable) this.isAvailable().catch(() => {});
    return this.#isAvailable;
  }

  /** A condition: the stream in the expression `stream` has rows. */
  hasRows(stream: string): string {
    return `EXISTS (SELECT FROM ${this.#schema}.ds_outbox o WHERE o.stream = ${stream})`;
  }

  /** A condition: it has rows, and this session may relay them. */
  needsRelay(stream: string): string {
    return `(current_setting('transaction_read_only') = 'off' AND ${this.hasRows(stream)})`;
  }

  /** Reads the rows after an id. `lastId` is undefined if there are none. */
  async readBatch(
    stream: string,
    afterId: string,
  ): Promise<{ readonly records: NewRecord[]; readonly lastId: string | undefined }> {
    const rows = await query<{ last_id: string; records: string }>(
      this.#database,
      `SELECT id::text AS last_id, records FROM (
         SELECT id, records, sum(octet_length(records)) OVER (ORDER BY id) - octet_length(records) AS before
         FROM ${this.#schema}.ds_outbox WHERE stream = $1 AND id > $2 ORDER BY id LIMIT ${MAX_ROWS}
       ) l WHERE before < ${MAX_BYTES} ORDER BY id`,
      [stream, afterId],
    );
    return { records: recordsOf(rows), lastId: rows.at(-1)?.last_id };
  }

  /** Step 1. */
  async insert(write: GuardedWrite, { stream, records }: StreamWrite): Promise<void> {
    const [inserted] = await write(
      (guard) => `INSERT INTO ${this.#schema}.ds_outbox (stream, records) SELECT $1::text, $2::text
       WHERE ${guard} AND set_config('${HAS_INSERTED}', 'on', true) = 'on'
       RETURNING txid_current()::text AS xid`,
      [stream, JSON.stringify(records)],
    );
    if (inserted === undefined) throw hasEnded();
    const xid = Number((inserted as { xid: string }).xid);
    this.#open.set(xid, (this.#open.get(xid) ?? new Set<string>()).add(stream));
    if (this.#pollsSinceInsert > 0) {
      this.#timer?.cancel();
      this.#timer = undefined;
    }
    this.#pollsSinceInsert = 0;
    this.#schedulePoll();
  }

  /** Step 2, for those of the streams that have rows. */
  async relayPending(streams: readonly string[]): Promise<void> {
    const fed = [...new Set(streams)].filter((stream) => this.feeds(stream));
    if (fed.length === 0) return;
    const pending = await query<{ stream: string }>(
      this.#database,
      `SELECT stream FROM unnest($1::text[]) AS w (stream) WHERE ${this.needsRelay('w.stream')}`,
      [fed],
    );
    for (const { stream } of pending) await this.relay(stream);
  }

  /** Step 2. */
  async relay(stream: string): Promise<void> {
    for (let hasMore = true; hasMore;) hasMore = await this.#relayBatch(stream);
  }

  /** Relays the rows of this process whose transactions have committed. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#polling;
    if (this.#open.size > 0) await this.#poll();
  }

  /**
   * Moves one batch of a stream's rows from the outbox to the journal, and returns whether more
   * rows may be left. Concurrent relays lock the rows in the same order and wait for each other.
   * With SKIP LOCKED, a later row could be appended before an earlier one.
   */
  async #relayBatch(stream: string): Promise<boolean> {
    const schema = this.#schema;
    const relayed = await transact(this.#database, async (client) => {
      const result = await client.query(
        `WITH locked AS (
           SELECT id, octet_length(records) AS size FROM ${schema}.ds_outbox
           WHERE stream = $1 ORDER BY id LIMIT ${MAX_ROWS} FOR UPDATE
         ), taken AS (
           DELETE FROM ${schema}.ds_outbox WHERE stream = $1 AND id = ANY (ARRAY(
             SELECT id FROM (SELECT id, sum(size) OVER (ORDER BY id) - size AS before FROM locked) l
             WHERE before < ${MAX_BYTES}))
           RETURNING id, records
         )
         SELECT records, (SELECT count(*) FROM locked) AS locked FROM taken ORDER BY id`,
        [stream],
      );
      const rows = result.rows as readonly Taken[];
      if (rows.length === 0) throw new RolledBack(undefined);
      const records = recordsOf(rows);
      const written = await appendAll(client, schema, this.#history, [
        [prepareRows({ stream, records })],
      ]);
      const locked = Number(rows[0]!.locked);
      return { written, hasMore: locked === MAX_ROWS || locked > rows.length };
    });
    relayed?.written.committed();
    return relayed?.hasMore ?? false;
  }

  #schedulePoll(): void {
    if (this.#isClosed || this.#open.size === 0 || this.#polling) return;
    const delayMs = backoffMs(this.#pollsSinceInsert, MIN_POLL_MS, MAX_POLL_MS);
    this.#timer ??= systemClock.setTimer(delayMs, () => {
      this.#timer = undefined;
      this.#pollsSinceInsert += 1;
      this.#polling = runPolling(() => this.#poll()).then(() => {
        this.#polling = undefined;
        this.#schedulePoll();
      });
    });
  }

  async #poll(): Promise<void> {
    try {
      const ended = await query<{ xid: string }>(
        this.#database,
        `SELECT xid::text FROM unnest(${integers([...this.#open.keys()])}) AS xid
         WHERE txid_visible_in_snapshot(xid, txid_current_snapshot())`,
      );
      await this.relayPending(ended.flatMap(({ xid }) => [...this.#open.get(Number(xid))!]));
      for (const { xid } of ended) this.#open.delete(Number(xid));
      this.#pollFailures = 0;
    } catch {
      // The failure has been published. The rows are durable, and the next read relays them.
      this.#pollFailures += 1;
      if (this.#pollFailures >= MAX_POLL_FAILURES) this.#open.clear();
    }
  }
}
