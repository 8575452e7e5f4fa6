/** Waits for the relays (replica/relay.ts), where their lag would otherwise show. */
import { deadline } from '@ds/clock';
import { orAborted } from '@ds/internal';
import { OUTBOX_RELEASE } from '../format/outbox.ts';
import { messageOf } from '../waiting.ts';
import { Barriers } from './barriers.ts';
import type { Router } from './router.ts';
import { ShardRemoved } from './shard-link.ts';

/** How long a drop waits for a shard whose outbox does not shrink. */
const STALLED_MS = 5_000;
/** Outlasts the time in which every member learns of a drop. */
const DROP_LEASE_MS = 9_000;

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
  if (!hasOutboxes(router)) return;
  const call = router.begin(signal);
  const flush = async (shard: number): Promise<void> => {
    for await (const _ of unrelayed(router, shard, () => signal))
      router.checkTime(call, 'the journal did not take the jobs of its transactions');
  };
  await Promise.all(Array.from({ length: shards }, (_, shard) => flush(shard)));
}

/** Like `flushOutboxes`, for the shards of the current layout, which this router may not know yet. */
export async function flushAllOutboxes(router: Router, signal: AbortSignal): Promise<void> {
  // Without outboxes, the flush asks no shard, and so would not learn that they exist by now.
  if (!hasOutboxes(router)) await orAborted(router.describe(0), signal);
  for (let asked: number | undefined; asked !== router.config.layout.epoch;) {
    asked = router.config.layout.epoch;
    try {
      await flushOutboxes(router, shardCountOf(router), signal);
    } catch (error) {
      // A shard is removed only after its outbox has been relayed.
      if (!(error instanceof ShardRemoved)) throw error;
      await orAborted(router.describe(0), signal);
      if (asked === router.config.layout.epoch) throw error;
    }
  }
}

/**
 * Relays the outboxes of a store, and then calls `drop`. Barriers keep further transactions from
 * committing in between. A shard that is unavailable, or cannot relay, does not prevent the drop.
 * @returns a description of each shard's work that may be lost
 */
export async function dropAfterRelay(
  router: Router,
  drop: () => Promise<void>,
  signal: AbortSignal,
): Promise<string[]> {
  if (!hasOutboxes(router)) return drop().then(() => []);
  const barriers = new Barriers(router, router.config.layout, DROP_LEASE_MS);
  const renewals = new AbortController();
  try {
    {
      using limit = deadline(router.clock, STALLED_MS / 2, signal);
      // A leader lets waiting writers go before a first barrier, but accepts its renewal.
      const raise = (): Promise<boolean> => barriers.raise(renewals.signal);
      await Promise.allSettled([
        orAborted(
          raise().then((isRaised) => isRaised || raise()),
          limit.signal,
        ),
      ]);
    }
    const shards = Array.from({ length: shardCountOf(router) }, (_, shard) => shard);
    const losses = await Promise.all(shards.map((shard) => relayOrGiveUp(router, shard, signal)));
    signal.throwIfAborted();
    await drop();
    return losses.flatMap((loss) => loss ?? []);
  } catch (error) {
    void barriers.remove();
    throw error;
  } finally {
    renewals.abort();
  }
}

async function relayOrGiveUp(
  router: Router,
  shard: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  let limit = deadline(router.clock, STALLED_MS, signal);
  let left: number | undefined;
  try {
    for await (const entries of unrelayed(router, shard, () => limit.signal)) {
      if (entries === left) continue;
      left = entries;
      limit[Symbol.dispose]();
      limit = deadline(router.clock, STALLED_MS, signal);
    }
    return undefined;
  } catch (error) {
    const cause = limit.signal.aborted ? `no progress within ${STALLED_MS} ms` : messageOf(error);
    const what = left === undefined ? 'any entries' : `up to ${left} entries`;
    return `${what} in the outbox of shard ${shard} (${cause})`;
  } finally {
    limit[Symbol.dispose]();
  }
}

/** Polls a shard, and yields how many of the entries that it had at first the journal lacks. */
async function* unrelayed(
  router: Router,
  shard: number,
  signal: () => AbortSignal,
): AsyncGenerator<number> {
  let { outboxEnd = 0, relayedEnd = 0 } = await orAborted(
    router.describe(shard, 'resolved'),
    signal(),
  );
  for (let round = 0; relayedEnd < outboxEnd; round += 1) {
    yield outboxEnd - relayedEnd;
    await router.backOff(Math.min(round, 3), { signal: signal() });
    relayedEnd = (await orAborted(router.describe(shard, 'none'), signal())).relayedEnd ?? 0;
  }
}

function hasOutboxes({ config }: Router): boolean {
  return (config.release ?? 0) >= OUTBOX_RELEASE;
}

/** During a cutover, the shards of both layouts can have entries. */
function shardCountOf({ config }: Router): number {
  return Math.max(config.layout.shards, config.previous?.shards ?? 0);
}
