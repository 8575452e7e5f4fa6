/** The list of writes that a replica has discarded: one engine record per changed key. */
import type { Operation, Reader } from '@ds/storage';
import { epochAt } from './epochs.ts';
import { Decoder, Encoder, keyOf, LOST, LOST_PREFIX_BYTES, numberInKey } from './format.ts';
import type { LogChange, LogId, LogSummary, LostWrite } from './replica-log.ts';

type Log = Pick<LogSummary, 'epochs' | 'last'>;

export function listAsLost(log: Log, position: number, { key, value }: LogChange): Operation {
  const { epoch, nonce } = epochAt(log.epochs, position);
  const record = new Encoder().optional(value).seal();
  return { type: 'put', key: keyOf(LOST, [epoch, position, nonce], key), value: record };
}

/** Omits entries that were truncated and that a later leader has restored. */
export function* readLostWrites(store: Reader, log: Log, after?: LogId): Generator<LostWrite> {
  const gte = keyOf(LOST, after && [after.epoch, after.position + 1]);
  let write: LostWrite | undefined;
  for (const { key, value } of store.range({ gte, lt: keyOf(LOST + 1) })) {
    const [epoch, position] = [numberInKey(key, 0), numberInKey(key, 1)];
    const isRestored = epochAt(log.epochs, position).nonce === numberInKey(key, 2);
    if (isRestored && position <= log.last.position) continue;
    if (write?.epoch !== epoch || write.position !== position) {
      if (write) yield write;
      write = { epoch, position, changes: [] };
    }
    const lost = Decoder.unseal('a lost write', value).optional();
    write.changes.push({
      key: new Uint8Array(key.subarray(LOST_PREFIX_BYTES)),
      value: lost && new Uint8Array(lost),
    });
  }
  if (write) yield write;
}
