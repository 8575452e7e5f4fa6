/**
 * Allocates small byte arrays from a shared pool, as Node does for its buffers. An `ArrayBuffer` of
 * its own costs a small value more time in allocation and garbage collection than its processing.
 *
 * Detaching a pool would empty every value in it, including writes that are still queued. Pools are
 * therefore marked as untransferable. On some runtimes other than Node, that mark stops only
 * `postMessage`, and a byte stream still detaches the buffer of a chunk. There, only
 * {@link privateBytes} uses the pool, and each value that can reach a user has its own buffer.
 *
 * Invariants: no byte is handed out twice. No user receives a view of a pool that can be detached.
 * Cost: a value that is kept for long keeps its whole pool alive.
 */
import { builtinModule } from '../host.ts';

interface Threads {
  markAsUntransferable(value: object): void;
}

const MAX_POOLED_BYTES = 512;
const POOL_BYTES = 8192;

let pool: ArrayBuffer | undefined;
let used = POOL_BYTES;
let threads: Threads | undefined;
/** What the runtime refuses to do with a marked buffer. */
let protection: 'nothing' | 'messages' | 'detaching' | undefined;

/** Returns `length` zero bytes, whose `buffer` may hold other values too. */
export function pooledBytes(length: number): Uint8Array {
  return canSharePools() ? privateBytes(length) : new Uint8Array(length);
}

export function pooledCopy(value: Uint8Array): Uint8Array {
  if (value.length > MAX_POOLED_BYTES) return new Uint8Array(value);
  const copy = pooledBytes(value.length);
  copy.set(value);
  return copy;
}

/**
 * Like {@link pooledBytes}, but pooled on more runtimes. Neither the result nor a view of it may be
 * handed to a user. It may be lent to a store or a file.
 */
export function privateBytes(length: number): Uint8Array {
  protection ??= probeProtection();
  if (length > MAX_POOLED_BYTES || protection === 'nothing') return new Uint8Array(length);
  if (used + length >= POOL_BYTES) {
    pool = newPool(POOL_BYTES);
    used = 0;
  }
  const bytes = new Uint8Array(pool!, used, length);
  // Aligned to 8 bytes, so that callers can create wider typed views of a value.
  used = (used + length + 7) & ~7;
  return bytes;
}

/** Whether values that are handed to users may share a buffer from {@link newPool}. */
export function canSharePools(): boolean {
  protection ??= probeProtection();
  return protection === 'detaching';
}

/** Returns a buffer that is marked as untransferable. Call {@link canSharePools} first. */
export function newPool(bytes: number): ArrayBuffer {
  const buffer = new ArrayBuffer(bytes);
  threads!.markAsUntransferable(buffer);
  return buffer;
}

/**
 * The probe must not detach its buffer: the first detached buffer slows all typed arrays of the
 * thread. So it asks for a transfer beyond the buffer's maximum length, which always fails. A buffer
 * that cannot be detached fails earlier, with a `TypeError` instead of a `RangeError`.
 */
function probeProtection(): NonNullable<typeof protection> {
  const probe = new ArrayBuffer(0, { maxByteLength: 0 });
  try {
    threads = builtinModule<Threads>('node:worker_threads');
    if (threads === undefined) return 'nothing';
    threads.markAsUntransferable(probe);
  } catch {
    // Another runtime may have the module without this function.
    return 'nothing';
  }
  try {
    probe.transfer(1);
  } catch (error) {
    if ((error as Error).name === 'TypeError') return 'detaching';
  }
  return 'messages';
}
