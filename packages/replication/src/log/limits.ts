/** Size limits that keep every entry, snapshot chunk and forwarded call within one message. */
import type { Guarantees } from '@ds/kv';
import type { Transport } from '@ds/transport';
import type { ReplicaLog } from './replica-log.ts';

type Limits = Pick<Guarantees, 'maxKeyBytes' | 'maxBatchBytes' | 'maxBatchWrites'>;

const MIN_MESSAGE_BYTES = 32 * 1024;

export function checkMessageSize({ maxMessageBytes }: Pick<Transport, 'maxMessageBytes'>): void {
  if (maxMessageBytes >= MIN_MESSAGE_BYTES) return;
  const rule = `the transport's maxMessageBytes must be at least ${MIN_MESSAGE_BYTES}`;
  throw new RangeError(`${rule}, got ${maxMessageBytes}`);
}

/** The target size of a batch of entries or a snapshot chunk. */
export function payloadBytes(transport: Pick<Transport, 'maxMessageBytes'>): number {
  return Math.min(256 * 1024, Math.floor(transport.maxMessageBytes / 4));
}

/**
 * Lowers the log's limits so that everything fits into one message of the transport. A snapshot
 * chunk aims at a quarter of a message, and can exceed that by one entry, so one write may take
 * half of a message. The remaining quarter is for framing and the epoch table.
 */
export function limitsOf(
  transport: Pick<Transport, 'maxMessageBytes'>,
  { limits }: Pick<ReplicaLog, 'limits'>,
): Limits {
  checkMessageSize(transport);
  const { maxMessageBytes } = transport;
  return {
    maxKeyBytes: Math.min(limits.maxKeyBytes, Math.floor(maxMessageBytes / 32)),
    maxBatchBytes: Math.min(limits.maxBatchBytes, Math.floor(maxMessageBytes / 2)),
    maxBatchWrites: Math.min(limits.maxBatchWrites, Math.floor(maxMessageBytes / 128)),
  };
}
