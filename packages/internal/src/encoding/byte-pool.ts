/**
 * Allocates small byte arrays from a shared pool, as Node does for its buffers. An `ArrayBuffer` of
 * its own costs a small value more time in allocation and garbage collection than its processing.
 *
 * Invariants: no byte is handed out twice. A pool cannot be transferred to another thread, which
 * would empty every value in it, including writes that are still queued; a runtime that cannot
 * prevent that gets no pool. A value that is kept for long keeps its whole pool alive.
 */

interface Threads {
  markAsUntransferable(value: object): void;
}

interface Host {
  readonly process?: {
    getBuiltinModule?(name: 'node:worker_threads'): Threads;
  };
}

const MAX_POOLED_BYTES = 512;
const POOL_BYTES = 8192;

let pool: ArrayBuffer | undefined;
let used = POOL_BYTES;
let canPool = true;
let threads: Threads | undefined;

/** Returns `length` zero bytes, whose `buffer` may hold other values too. */
export function pooledBytes(length: number): Uint8Array {
  if (length > MAX_POOLED_BYTES || !canPool) return new Uint8Array(length);
  if (used + length >= (pool?.byteLength ?? 0)) {
    pool = nextPool(pool, POOL_BYTES);
    used = 0;
    canPool = pool !== undefined;
    if (!canPool) return new Uint8Array(length);
  }
  const bytes = new Uint8Array(pool!, used, length);
  // Aligned to 8 bytes, so that callers can create wider typed views of a value.
  used = (used + length + 7) & ~7;
  return bytes;
}

export function pooledCopy(value: Uint8Array): Uint8Array {
  if (value.length > MAX_POOLED_BYTES) return new Uint8Array(value);
  const copy = pooledBytes(value.length);
  copy.set(value);
  return copy;
}

/**
 * Returns the buffer that follows the pool `previous`, or `undefined` if values must not share one.
 *
 * The byte streams of Node 20 detach even an untransferable buffer, including Node's own pool of
 * `Buffer`s. A detached pool has no length, and shows that this program does that, so it ends pooling.
 */
export function nextPool(
  previous: ArrayBuffer | undefined,
  bytes: number,
): ArrayBuffer | undefined {
  if (previous?.byteLength === 0) return undefined;
  const next = new ArrayBuffer(bytes);
  return preventTransfer(next) ? next : undefined;
}

function preventTransfer(buffer: ArrayBuffer): boolean {
  try {
    threads ??= (globalThis as Host).process?.getBuiltinModule?.('node:worker_threads');
    threads?.markAsUntransferable(buffer);
    return threads !== undefined;
  } catch {
    // Another runtime may have the module without this function.
    return false;
  }
}
