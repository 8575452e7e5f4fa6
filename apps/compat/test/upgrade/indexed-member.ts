/**
 * A cluster member that keeps rewriting its own orders in a store with indexed arrays, and reports
 * each acknowledged write. It is bundled twice: against a release and against this checkout.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { type OpenClusterOptions, openCluster } from '@ds/cluster';

export interface Order {
  readonly customer: string;
  readonly items: readonly { readonly shippedOn: number | null }[];
}

/** An absent order is a delete. */
export type Written = readonly [key: string, order?: Order | undefined];

const [run, options] = JSON.parse(process.argv[2]!) as [string, OpenClusterOptions];
const onProblem = (problem: string) => process.send!(problem);
const cluster = await openCluster({ ...options, onProblem });
const fields = ['customer', 'items.shippedOn'];
const indexes = { local: { fields, scope: 'local' }, global: { fields, scope: 'global' } } as const;
const definition = { topology: 'raft', shards: 2, indexes } as const;
const orders = await cluster.store<Order>('orders', definition, { encoding: 'json' });
let isWriting = true;

const DAYS = [[12, null], [null, null], [12, 13], [null, 14], undefined];

/** A restart of a leader can fail a call. Repeating it is harmless. */
async function write([key, order]: Written): Promise<void> {
  try {
    await (order ? orders.put(key, order) : orders.delete(key));
  } catch (error) {
    if (!/^KV_(UNCERTAIN|UNAVAILABLE)$/.test(Object(error).code)) throw error;
    await write([key, order]);
  }
}

const writer = (async () => {
  for (let serial = 0; isWriting; serial += 1) {
    const key = `${run}-${serial % 12}`;
    const items = DAYS[serial % DAYS.length]?.map((shippedOn) => ({ shippedOn }));
    const written: Written = items ? [key, { customer: 'ada', items }] : [key];
    await write(written);
    process.send!(written);
    await wait(40);
  }
})();

process.on('disconnect', () => process.exit(1));
process.on('message', async (command: 'rest' | 'exit') => {
  isWriting = false;
  await writer;
  if (command === 'rest') {
    while ((await cluster.stores.list())[0]!.alteration) await wait(100);
    process.send!('resting');
    return;
  }
  await cluster.close();
  process.send!('closed', undefined, {}, () => process.exit(0));
});
