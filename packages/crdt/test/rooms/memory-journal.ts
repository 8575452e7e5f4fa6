/** The journal's rules that rooms rely on. This package's layer is below `@ds/journal`. */
import type { RoomJournal, RoomJournalRecord } from '../../src/rooms.ts';

type Writes = Parameters<RoomJournal['append']>[0];
export type ReadOptions = Parameters<RoomJournal['read']>[0];

const MAX_APPEND_BYTES = 1_000_000;

export function failure(code: string, facts: object = {}): Error {
  return Object.assign(new Error(code), { code, ...facts });
}

export class MemoryJournal implements RoomJournal {
  records: RoomJournalRecord[] = [];
  /** The number of queries: appends, pages of reads, and removals. */
  queries = 0;
  now: () => number = () => 1;
  onAppend: (record: RoomJournalRecord) => void = () => {};
  readonly #heads = new Map<string, number>();
  /** The last removed version of each stream, and under '' the last removed position. */
  readonly #removed = new Map<string, number>();
  readonly #checkpoints = new Map<string, number>();
  #position = 0;
  #waiting: (() => void)[] = [];

  async append(writes: Writes): Promise<{ versions: number[] }> {
    this.queries += 1;
    const [{ stream, records, expectedVersion }] = writes as [Writes[0]];
    let version = this.#heads.get(stream) ?? 0;
    if (Buffer.byteLength(stream) > 256) throw new RangeError('the stream name is too long');
    if (version !== (expectedVersion ?? version)) throw failure('JOURNAL_CONFLICT', { version });
    for (const { type, data, metadata } of records) {
      const size =
        data instanceof Uint8Array ? data.length : Buffer.byteLength(JSON.stringify(data));
      if (size > MAX_APPEND_BYTES) throw new RangeError('the append is too large');
      const place = { position: ++this.#position, version: ++version, recordedAt: this.now() };
      this.records.push({ stream, type, data, metadata, ...place });
      this.onAppend(this.records.at(-1)!);
    }
    this.#heads.set(stream, version);
    for (const wake of this.#waiting.splice(0)) wake();
    return { versions: [version] };
  }

  async *read(options: ReadOptions): AsyncIterable<RoomJournalRecord[]> {
    const { stream, reverse, limit = 50, follow, signal } = options;
    const number = stream === undefined ? 'position' : 'version';
    // A read from the oldest retained record is not concerned by earlier removals.
    const known = options.after === undefined ? (this.#removed.get(stream ?? '') ?? 0) : 0;
    for (let { after } = options; ;) {
      signal?.throwIfAborted();
      this.queries += 1;
      const removed = this.#removed.get(stream ?? '') ?? 0;
      if (removed > known && (after ?? 0) < removed) {
        throw failure('JOURNAL_REMOVED');
      }
      const all = this.records.filter(
        (record) => record[number] > (after ?? 0) && record.stream === (stream ?? record.stream),
      );
      const page = (reverse ? all.reverse() : all).slice(0, limit);
      if (page.length > 0) {
        after = page.at(-1)![number];
        yield page;
        if (reverse || (!follow && page.length === all.length)) return;
      } else if (!follow) return;
      else {
        await new Promise<void>((resolve) => {
          const wake = (): void => {
            signal?.removeEventListener('abort', wake);
            resolve();
          };
          this.#waiting.push(wake);
          signal?.addEventListener('abort', wake);
        });
      }
    }
  }

  async retain(stream: string, { fromVersion }: { fromVersion: number }): Promise<void> {
    this.queries += 1;
    const readByAll = Math.min(...this.#checkpoints.values());
    this.records = this.records.filter(({ version, position, stream: own }) => {
      if (own !== stream || version >= fromVersion || position > readByAll) return true;
      this.#removed.set(stream, version);
      this.#removed.set('', Math.max(position, this.#removed.get('') ?? 0));
      return false;
    });
  }

  async checkpoint(consumer: string): Promise<number> {
    return this.#checkpoints.get(consumer) ?? 0;
  }

  async moveCheckpoint(
    consumer: string,
    { from, to }: { from: number; to: number },
  ): Promise<void> {
    if (from !== (this.#checkpoints.get(consumer) ?? 0)) throw failure('JOURNAL_CONFLICT');
    if (to === 0) this.#checkpoints.delete(consumer);
    else this.#checkpoints.set(consumer, to);
  }
}
