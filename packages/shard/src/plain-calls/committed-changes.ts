/**
 * Makes a watch show only committed values, and hides the keys of the transaction protocol.
 *
 * A committing transaction first writes an intent, which holds a key's old and new value. Every
 * intent is followed by a plain write of the decided value, and the watch reports only that write.
 * If the write is overdue, the watcher finishes the transaction itself.
 *
 * There are two exceptions, in which the watch yields the committed value from the intent. One is
 * the initial listing. The other is an intent that directly follows another, since the watch has
 * missed the write between them.
 */

import { sleep } from '@ds/clock';
import { byteString, eitherSignal } from '@ds/internal';
import type { Change } from '@ds/kv';
import { isReservedKey, mayBeInternal, peekStored } from '@ds/kv/internal';
import type { Router } from '../routing/router.ts';
import { retry } from '../watch/watch.ts';
import type { PlainCalls } from './plain-calls.ts';

export async function* committedChanges(
  router: Router,
  plain: PlainCalls,
  changes: AsyncIterable<Change>,
  signal: AbortSignal,
): AsyncGenerator<Change> {
  /**
   * The keys whose last change was a transaction's intent. Aborting a key's controller stops the
   * background task that would finish that transaction if it took too long.
   */
  const intents = new Map<string, AbortController>();
  let isListing = true;

  async function finishWhenOverdue(key: Uint8Array, ended: AbortSignal): Promise<void> {
    const scope = { fence: [], bookmark: undefined, signal: eitherSignal(ended, signal) };
    for (let isSettled = false; !isSettled && !scope.signal.aborted;) {
      // The watch outlasts an outage, so a failure only means another try.
      isSettled = await sleep(router.clock, plain.intents.recoveryMs / 4, scope.signal)
        .then(() => plain.intents.settled(key, scope, Number.POSITIVE_INFINITY))
        .then(
          () => true,
          () => false,
        );
    }
  }

  for await (const change of changes) {
    if (change.type === 'current' || change.type === 'reset') {
      isListing = change.type === 'reset';
      yield change;
      continue;
    }
    const { key } = change;
    if (intents.size === 0 && change.type === 'put' && !mayBeInternal(change)) {
      yield change;
      continue;
    }
    if (isReservedKey(key)) continue;
    const name = byteString(key);
    const followsIntent = intents.has(name);
    intents.get(name)?.abort();
    intents.delete(name);
    if (change.type === 'delete') {
      yield change;
      continue;
    }
    const stored = peekStored(key, change.value);
    let committed = stored.type === 'value' ? { ...change, value: stored.value } : undefined;
    if (stored.type === 'intent') {
      const ended = new AbortController();
      intents.set(name, ended);
      void finishWhenOverdue(key.slice(), ended.signal);
      if (!isListing && !followsIntent) continue;
      const side = isListing
        ? await retry(router, signal, () => plain.intents.committedSide(stored, signal))
        : 'before';
      const value = stored[side];
      committed = value && { ...change, value, version: `${change.version}+${side}` };
    }
    if (committed) yield committed;
    else if (!isListing) yield { type: 'delete', key };
  }
}
