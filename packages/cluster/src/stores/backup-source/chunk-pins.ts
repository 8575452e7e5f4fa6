/**
 * Makes the collection of object chunks wait for running backups.
 *
 * 1. A backup writes a *pin*, a key with the time, and only then takes its snapshot of the objects' records.
 * 2. A collector lists the dead objects, and only then looks for pins. If it finds none, no snapshot has
 *    those objects alive.
 * 3. The backup renews its pin as it advances. A collector deletes a pin that is no longer renewed, and the
 *    next renewal then fails the backup. So a wrong clock cannot make a backup lack objects.
 */
import { type Kv, KvError, scan } from '@ds/kv';
import { codeOf } from '../../member/polling.ts';
import type { StoreHost } from '../host/host.ts';
import { CHUNK_PINS } from '../keys-and-channels.ts';

/** As long as a replica keeps a snapshot that nobody reads. */
const LIFETIME_MS = 300_000;
const RENEWAL_MS = 30_000;
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export class ChunkPin {
  readonly #host: StoreHost;
  readonly #signal: AbortSignal;
  readonly #kv: Kv;
  readonly #key: string;
  #renewedMs: number | undefined;

  /** The first `renew` writes it. */
  constructor(host: StoreHost, signal: AbortSignal) {
    const { node, random } = host.parts;
    this.#host = host;
    this.#signal = signal;
    this.#kv = host.catalog.openKv(CHUNK_PINS);
    this.#key = `${node.self}/${random()}`;
  }

  async renew(): Promise<void> {
    const { clock, agreedClock } = this.#host.parts;
    const nowMs = clock.monotonic();
    const isNew = this.#renewedMs === undefined;
    if (!isNew && nowMs < this.#renewedMs! + RENEWAL_MS) return;
    this.#renewedMs = nowMs;

    const signal = this.#signal;
    const options = isNew ? { signal } : ({ signal, if: 'exists' } as const);
    const put = () => this.#kv.put(this.#key, String(agreedClock.now()), options);
    await this.#host.objects.retry(signal, put).catch((cause: unknown) => {
      if (codeOf(cause) !== 'KV_CONFLICT') throw cause;
      const message = `the backup stood still for over ${LIFETIME_MS} ms, so its objects may have been collected; repeat it`;
      throw new KvError('KV_UNAVAILABLE', message, { cause });
    });
  }

  /** Does not wait for a quorum. A pin that stays only delays the collection. */
  [Symbol.dispose](): void {
    void Promise.allSettled([this.#kv.delete(this.#key).finally(() => this.#kv.close())]);
  }
}

/** Whether no backup is running. */
export async function mayCollectChunks(
  { catalog, parts }: StoreHost,
  signal: AbortSignal,
): Promise<boolean> {
  await using kv = catalog.openKv(CHUNK_PINS);
  for await (const { key, value, version } of scan(kv, {}, { signal })) {
    const ageMs = parts.agreedClock.now() - Number(decoder.decode(value));
    if (Math.abs(ageMs) < LIFETIME_MS) return false;
    try {
      await kv.delete(key, { if: { version }, signal });
    } catch (error) {
      if (codeOf(error) === 'KV_CONFLICT') return false;
      throw error;
    }
  }
  return true;
}
