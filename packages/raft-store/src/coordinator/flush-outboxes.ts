/** Waits for the relays, where their lag would otherwise show: in a backup, and in a cutover. */
import { orAborted } from '@ds/internal';
import { OUTBOX_RELEASE } from '../format/outbox.ts';
import type { Router } from './router.ts';

/**
 * Resolves when the journal has the records of every transaction that committed before the call.
 * @param shards the number of shards to ask
 * @throws {KvError} `KV_UNAVAILABLE` if a shard or the journal does not answer in time
 */
export async function flushOutboxes(
  router: Router,
  shards: number,
  signal: AbortSignal,
): Promise<void> {
  if ((router.config.release ?? 0) < OUTBOX_RELEASE) return;
  const call = router.begin(signal);
  const flush = async (shard: number): Promise<void> => {
    let { outboxEnd = 0, relayedEnd = 0 } = await orAborted(
      router.describe(shard, 'resolved'),
      signal,
    );
    for (let round = 0; relayedEnd < outboxEnd; round += 1) {
      router.checkTime(call, 'the journal did not take the jobs of its transactions');
      await router.backOff(Math.min(round, 3), call);
      relayedEnd = (await orAborted(router.describe(shard, 'none'), signal)).relayedEnd ?? 0;
    }
  };
  await Promise.all(Array.from({ length: shards }, (_, shard) => flush(shard)));
}
