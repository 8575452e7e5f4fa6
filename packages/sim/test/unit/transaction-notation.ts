import type { RecordedTransaction, TransactionOperation } from '@ds/sim';

/**
 * Parses `ax1` (append 1 to x), `wx1` (write) and `rx12` (read [1, 2]; a register reads one digit,
 * 0 if absent). A leading `!` marks an aborted transaction, `?` an unknown outcome.
 */
export function parse(text: string, kind: 'list' | 'register' = 'list'): RecordedTransaction {
  const operations = [...text.matchAll(/([arw])([a-z])(\d*)/g)].map(
    ([, type, key = '', digits = '']): TransactionOperation => {
      if (type !== 'r')
        return { type: type === 'a' ? 'append' : 'write', key, value: Number(digits) };
      return {
        type: 'read',
        key,
        value: kind === 'list' ? [...digits].map(Number) : Number(digits) || undefined,
      };
    },
  );
  return {
    outcome: text[0] === '!' ? 'aborted' : text[0] === '?' ? 'unknown' : 'committed',
    operations,
  };
}
