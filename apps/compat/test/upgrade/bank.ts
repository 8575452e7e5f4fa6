/**
 * A member or a client that transfers money in a sharded store, and reports each outcome to its
 * parent. It is bundled twice: against a release and against this checkout.
 */
import assert from 'node:assert/strict';
import { setTimeout as wait } from 'node:timers/promises';
import {
  type ConnectClusterOptions,
  connectCluster,
  type MemberHandle,
  type OpenClusterOptions,
  openCluster,
  type StoreChanges,
} from '@ds/cluster';

export type Outcome = 'committed' | 'failed' | 'uncertain';
export type Command =
  { readonly type: 'stop' | 'read' } | { readonly type: 'alter'; readonly changes: StoreChanges };
export type Report =
  | { readonly type: 'transfer'; readonly id: string; readonly outcome: Outcome }
  | { readonly type: 'answer'; readonly answer: unknown };
export interface Transfer {
  readonly from: string;
  readonly to: string;
}

const ACCOUNTS = 20;
const TRANSIENT = /^(KV|TXN)_(UNAVAILABLE|TIMEOUT|UNCERTAIN)$/;

const [run, options, hasShop] = JSON.parse(process.argv[2]!) as [
  string,
  OpenClusterOptions | ConnectClusterOptions,
  boolean,
];
const quiet = { ...options, onProblem: () => {} };
const cluster = await ('directory' in quiet
  ? openCluster(quiet as OpenClusterOptions)
  : connectCluster(quiet as ConnectClusterOptions));
const bank = await cluster.store('bank', { topology: 'raft', shards: 3 }, { encoding: 'json' });
const report = (message: Report): boolean => process.send!(message);

async function transfer(id: string): Promise<Outcome> {
  const account = (): string => `account/${Math.floor(Math.random() * ACCOUNTS)}`;
  const [from, to] = [account(), account()];
  try {
    await bank.transaction(async (tx) => {
      await tx.put(from, ((await tx.get(from)) ?? 0) - 1);
      await tx.put(to, ((await tx.get(to)) ?? 0) + 1);
      await tx.put(`receipt/${id}`, { from, to });
    });
    return 'committed';
  } catch (error) {
    const { code } = error as { code: string };
    if (!TRANSIENT.test(code)) throw error;
    return code === 'TXN_UNCERTAIN' ? 'uncertain' : 'failed';
  }
}

const SHOP = {
  topology: 'raft',
  shards: 2,
  indexes: { byId: { fields: 'id', unique: true } },
  changes: true,
} as const;
const shop = hasShop ? await cluster.store('shop', SHOP, { encoding: 'json' }) : undefined;
let lastCount = 0;

/** Uses the commands that a transfer does not: a counter, a TTL, an index and a conditional delete. */
async function order(id: string): Promise<void> {
  if (shop === undefined) return;
  try {
    const count = await shop.increment('orders');
    assert.ok(count > lastCount, `the counter went from ${lastCount} to ${count}`);
    lastCount = count;
    const version = await shop.put(`order/${id}`, { id }, { ttlMs: 3_600_000 });
    const { entries } = await shop.query('byId', { eq: id });
    assert.deepEqual(
      entries.map(({ key }) => key),
      [`order/${id}`],
    );
    if (count % 2 === 0) await shop.delete(`order/${id}`, { if: { version } });
  } catch (error) {
    if (!TRANSIENT.test((error as { code: string }).code)) throw error;
  }
}

let isWriting = true;
const writing = (async () => {
  for (let serial = 0; isWriting; serial += 1) {
    const id = `${run}-${serial}`;
    report({ type: 'transfer', id, outcome: await transfer(id) });
    await order(id);
    await wait(150);
  }
})();

async function answer(command: Command): Promise<unknown> {
  if (command.type === 'alter') {
    return (cluster as MemberHandle).stores
      .alter('bank', command.changes)
      .then(() => 'altered', String);
  }
  isWriting = false;
  await writing;
  if (command.type === 'stop') return null;
  return bank.range({ limit: 10_000 }).then(
    ({ entries }) => Object.fromEntries(entries.map(({ key, value }) => [key, value])),
    (error) => (TRANSIENT.test(error.code) ? answer(command) : Promise.reject(error)),
  );
}

process.on('disconnect', () => process.exit(1));
process.on('SIGTERM', () => void cluster.close().then(() => process.exit(0)));
process.on('message', async (command: Command) => {
  report({ type: 'answer', answer: await answer(command) });
});
report({ type: 'answer', answer: 'ready' });
