/**
 * Sends the unconditional puts of one turn as one batch, so that they share a log entry and the
 * check of transaction-gate.ts.
 *
 * They are concurrent and their keys differ, so applying them atomically is one of their valid
 * orders. They have equal options and no conditions, so the batch's outcome is that of each.
 * Puts with different signals stay apart, because one could not be withdrawn without the others.
 *
 * Invariant: writes are sent in call order.
 */
import { byteString, isTracing } from '@ds/internal';
import type { CheckedWrite, Guarantees, Version, WriteCall } from '@ds/kv';

type Send = (writes: readonly CheckedWrite[], call: WriteCall) => Promise<Version>;

interface Batch {
  readonly call: WriteCall;
  readonly puts: Map<string, CheckedWrite>;
  readonly version: Promise<Version>;
  readonly resolve: (version: Promise<Version>) => void;
  bytes: number;
}

/** A larger batch saves nothing more. */
const MAX_PUTS = 64;
const MAX_BYTES = 32_768;
const DONE = Promise.resolve();

export class PutBatcher {
  readonly #send: Send;
  readonly #maxPuts: number;
  readonly #maxBytes: number;
  #batch: Batch | undefined;
  /** The options of the last write, and so of `#batch`. */
  #last: WriteCall | undefined;

  /** @param send must reject, and never throw */
  constructor({ atomic, maxBatchWrites, maxBatchBytes }: Guarantees, send: Send) {
    this.#send = send;
    this.#maxPuts = atomic === 'store' ? Math.min(MAX_PUTS, maxBatchWrites) : 1;
    this.#maxBytes = Math.min(MAX_BYTES, maxBatchBytes);
  }

  write(writes: readonly CheckedWrite[], call: WriteCall): Promise<Version> {
    const put = writes[0]!;
    const isPlain = writes.length === 1 && put.type === 'put' && put.if === undefined;
    const isRepeated = hasSameOptions(this.#last ?? call, call);
    this.#last = call;
    // A traced write must be sent in its caller's context.
    if (!isPlain || !isRepeated || call.fence.length > 0 || this.#maxPuts === 1 || isTracing()) {
      this.#flush();
      return this.#send(writes, call);
    }
    const key = byteString(put.key);
    const bytes = put.key.length + put.value.length;
    if (this.#batch && !this.#fits(this.#batch, key, bytes)) this.#flush();
    this.#batch ??= this.#start(call);
    this.#batch.puts.set(key, put);
    this.#batch.bytes += bytes;
    return this.#batch.version;
  }

  #fits(batch: Batch, key: string, bytes: number): boolean {
    const hasRoom = batch.puts.size < this.#maxPuts && batch.bytes + bytes <= this.#maxBytes;
    return hasRoom && !batch.puts.has(key);
  }

  #start(call: WriteCall): Batch {
    let resolve!: Batch['resolve'];
    const version = new Promise<Version>((given) => (resolve = given));
    void DONE.then(this.#flush);
    return { call, puts: new Map(), bytes: 0, version, resolve };
  }

  readonly #flush = (): void => {
    const batch = this.#batch;
    this.#batch = undefined;
    batch?.resolve(this.#send([...batch.puts.values()], batch.call));
  };
}

function hasSameOptions(a: WriteCall, b: WriteCall): boolean {
  const isSameCaller = a.signal === b.signal && a.bookmark === b.bookmark;
  return isSameCaller && a.ack === b.ack && a.useReserve === b.useReserve;
}
