/** The records that one attempt of a transaction will append to the journal, if it commits. */
import { byteString } from '@ds/internal';
import { TxnError } from '@ds/txn';
import type { JournalAppend } from '@ds/txn/internal';
import { utf8 } from '../format/codec.ts';
import { type Key, SPACE } from '../format/keys.ts';
import type { Mutation } from '../format/operations.ts';
import {
  encodePayloads,
  MAX_PAYLOAD_BYTES,
  ONCE_PREFIX,
  OUTBOX_RELEASE,
} from '../format/outbox.ts';
import type { Router } from './router.ts';

/** Longer than a cluster is likely to be down between a commit and its relay. */
export const ONCE_TTL_MS: number = 7 * 86_400_000;
/**
 * Order keys are truncated to this length. Two that are equal up to there share a lock, which
 * reduces concurrency but keeps their order.
 */
export const MAX_ORDER_KEY_BYTES = 600;

export class Appends {
  readonly #router: Router;
  readonly #payloads: { readonly payload: Uint8Array; readonly orderKey: Key | undefined }[] = [];

  constructor(router: Router) {
    this.#router = router;
  }

  /** Buffers the records, and returns their size in bytes. */
  add({ writes, orderKey }: JournalAppend): number {
    const maxBytes = Math.min(MAX_PAYLOAD_BYTES, this.#router.network.maxBytes - 4_096);
    const key = orderKey && SPACE.data + byteString(utf8(orderKey)).slice(0, MAX_ORDER_KEY_BYTES);
    let bytes = 0;
    const payloads: Uint8Array[] = [];
    for (const write of writes) payloads.push(...encodePayloads(write, maxBytes));
    for (const payload of payloads) {
      if (payload.length > maxBytes) {
        const message = `a job, message or signal in a transaction must have at most ${maxBytes} bytes, got ${payload.length}; store the data under a key, and pass that key`;
        throw new TxnError('TXN_TOO_LARGE', message);
      }
      this.#payloads.push({ payload, orderKey: key || undefined });
      bytes += payload.length;
    }
    return bytes;
  }

  /**
   * Returns `writes` and the appends. Records with an order key always go to the same shard, where
   * its lock keeps them in commit order. Others join the first write, and so add no participant.
   */
  after(writes: readonly Mutation[]): Mutation[] {
    const anchor = writes[0]?.key ?? SPACE.data + this.#router.newTransactionId();
    const appends = this.#payloads.map(({ payload, orderKey = anchor }): Mutation => {
      return {
        type: 'append',
        key: SPACE.append + orderKey,
        value: payload,
        ttlMs: 0,
        expiresAtMs: 0,
      };
    });
    return [...writes, ...appends];
  }

  /**
   * Throws `TXN_UNSUPPORTED` until the store's configuration has switched the outboxes on. That
   * happens by itself, once every member has reported its release.
   */
  async checkRelease(): Promise<void> {
    const router = this.#router;
    if (this.isSupported) return;
    await router.describe(0);
    if (this.isSupported) return;
    const message = `jobs, messages and sagas in a transaction of store '${router.name}' work once every member has reported its release; start or remove those that are down`;
    throw new TxnError('TXN_UNSUPPORTED', message);
  }

  get isSupported(): boolean {
    return (this.#router.config.release ?? 0) >= OUTBOX_RELEASE;
  }
}

/** The hidden key that records that the append named `name` has committed. */
export function onceKey(name: string): Key {
  return ONCE_PREFIX + byteString(utf8(name));
}
