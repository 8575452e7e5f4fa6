/**
 * Receipts make each request of a transaction take effect once (see requests.ts).
 *
 * The requests are divided into *lanes* by the CRC-32 of their saga's id. Each lane has a stream of
 * receipts, whose last record has the position of the last request that the lane has handled. A
 * worker appends the receipt atomically with the request's outcome, and expects the version of the
 * previous receipt. So of all workers that handle a request, however late, only one records an
 * outcome.
 *
 * The saga's own history could not serve as the receipt. A request may be refused or change nothing,
 * and a history is removed when it expires.
 */
import { crc32 } from '@ds/internal';
import type { Journal, StreamWrite } from '@ds/journal';

/** Part of the stored format. At most this many requests are applied concurrently. */
const LANES = 64;
/** A lane's stream is trimmed once per this many receipts. */
const TRIM_INTERVAL = 256;

export interface Receipt {
  /** Of its record; 0 before the first. */
  readonly version: number;
  /** The lane has handled its requests up to this position of the journal. */
  readonly position: number;
}

const encoder = new TextEncoder();

/** The stream of the receipts for the requests of a saga. */
export function laneOf(id: unknown): string {
  return `saga-receipt/${crc32(encoder.encode(String(id))) % LANES}`;
}

export class Receipts<Tx> {
  readonly #journal: Journal<Tx>;
  /** The last receipt that this worker knows of. An outdated one makes the next append conflict. */
  readonly #known = new Map<string, Receipt>();

  constructor(journal: Journal<Tx>) {
    this.#journal = journal;
  }

  /**
   * Calls `handle` unless the lane has handled the request at `position`.
   * @param handle must append `receipt`, together with the outcome
   * @throws {JournalError} `JOURNAL_CONFLICT` if another worker has appended a receipt meanwhile
   */
  async once(
    lane: string,
    position: number,
    handle: (receipt: StreamWrite) => Promise<void>,
  ): Promise<void> {
    const last = this.#known.get(lane) ?? (await this.#read(lane));
    if (last.position >= position) return void this.#known.set(lane, last);
    // After a failure, the lane is read again.
    this.#known.delete(lane);
    const records = [{ type: 'handled', data: { format: 1, position } }];
    await handle({ stream: lane, expectedVersion: last.version, records });
    const version = last.version + 1;
    this.#known.set(lane, { version, position });
    if (version % TRIM_INTERVAL === 0) await this.#journal.retain(lane, { maxRecords: 1 });
  }

  async #read(stream: string): Promise<Receipt> {
    for await (const [record] of this.#journal.read({ stream, reverse: true, limit: 1 })) {
      const { format, position } = Object(record!.data);
      if (format === 1) return { version: record!.version, position };
      throw new Error(`the last record of '${stream}' is not a receipt of this release`);
    }
    return { version: 0, position: 0 };
  }
}
