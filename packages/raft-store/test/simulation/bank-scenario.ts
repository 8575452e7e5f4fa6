/**
 * One seeded run of a Raft store that is altered under crashes, pauses and partitions, while
 * coordinators on a member and on clients use it, and one of them keeps dying. It checks:
 *  1. Every audit and the end state have the bank's total, and an audit sees each acknowledged transfer.
 *  2. A transfer is applied exactly if it was acknowledged, or `resolveTransaction` says so.
 *  3. Two transactions that read what the other writes never both commit.
 *  4. A counter has each acknowledged increment once.
 *  5. No e-mail address is taken twice, and every index equals a scan.
 *  6. The change feed, resumed again and again, has every acknowledged put, in the order of each key.
 *  7. Keys expire, and every alteration ends.
 */
import { scan } from '@ds/kv';
import { chaos, drawInteger, drawOne, seededRandom } from '@ds/sim';
import type { ValueOf } from '@ds/txn';
import type { RaftStoreHandle } from '../../src/index.ts';
import {
  AlterationRefused,
  awaitedLater,
  type Deploy,
  MEMBERS,
  type StoreChanges,
} from './deployment.ts';

type Store = RaftStoreHandle<ValueOf<'json'>>;

const CHAOS_MS = 5_000;
const ACCOUNTS = ['acct/a', 'acct/b', 'acct/c', 'acct/d'];
const TOTAL = 400;
const EXPECTED = /^(KV_(UNAVAILABLE|UNCERTAIN|DUPLICATE)|TXN_(UNAVAILABLE|TIMEOUT|DUPLICATE))$/;
const EMAIL = { fields: 'email', unique: true, prefix: 'user/' };
const ALTERATIONS: readonly StoreChanges[] = [
  { shards: 3 },
  { shards: 1 },
  { splitAt: ['acct/c', 'put/5'] },
  { shards: 3, indexes: { city: { fields: ['city', 'email'] } } },
  { indexes: { city: { fields: 'city', scope: 'global' } } },
];

export interface BankRun {
  readonly transfers: number;
  readonly uncertain: number;
  readonly alterations: number;
  readonly changes: number;
  readonly crashes: number;
  readonly events: number;
}

export async function runBank(deploy: Deploy, seed: number): Promise<BankRun> {
  const random = seededRandom(seed, 'raft-store');
  await using deployment = deploy({ seed });
  const { world } = deployment;
  const elapse = (ms: number) => new Promise<void>((resolve) => world.after(ms, resolve));
  const check = (holds: boolean, invariant: string, detail: unknown): void => {
    if (!holds) throw world.violated(invariant, JSON.stringify(detail), 'x');
  };
  const open = (node: string): Promise<Store> => deployment.open(node, 's');
  await deployment.run(
    deployment.create('s', { shards: 2, changes: true, indexes: { email: EMAIL } }),
  );
  const client = await deployment.run(open('x'));
  // It is never crashed, so that its calls settle.
  await deployment.run(deployment.addOperator());
  const local = await deployment.run(open('d'));
  const initial = [
    ...ACCOUNTS.map((key) => [key, 100] as const),
    ['duty/a', 1],
    ['duty/z', 1],
  ] as const;
  await deployment.run(client.batch(initial.map(([key, value]) => ({ type: 'put', key, value }))));

  let isWriting = true;
  const repeat = async (name: string, work: (id: string) => Promise<unknown>): Promise<void> => {
    for (let serial = 0; isWriting; serial += 1) {
      await work(`${name}${serial}`).catch((error) => {
        if (!EXPECTED.test(error?.code)) throw error;
      });
      await elapse(drawInteger(random, 20, 400));
    }
  };

  const committed = new Set<string>();
  const failed = new Set<string>();
  const uncertain = new Map<string, string>();
  const move = (store: Store, id: string, timeoutMs?: number) => {
    const [from, to] = [drawOne(random, ACCOUNTS), drawOne(random, ACCOUNTS)];
    return store.transaction(
      async (tx) => {
        await tx.put(from, (await tx.get(from)) - 7);
        await tx.put(to, (await tx.get(to)) + 7);
        await tx.put(`receipt/${id}`, 1);
      },
      { timeoutMs },
    );
  };
  const transfer = (store: Store) => async (id: string) => {
    try {
      // A short timeout ends some transactions in the middle of their commit.
      await move(store, id, random() < 0.3 ? drawInteger(random, 5, 60) : undefined);
    } catch (thrown) {
      const error = thrown as { code: string; id: string };
      if (error.code === 'TXN_UNCERTAIN') {
        uncertain.set(id, error.id);
        // Asking immediately races with the prepares that are still on their way.
        const outcome = await local.resolveTransaction(error.id);
        (outcome === 'committed' ? committed : failed).add(id);
        return;
      }
      failed.add(id);
      throw error;
    }
    committed.add(id);
    const other = store === client ? local : client;
    check((await other.get(`receipt/${id}`)) !== undefined, 'a commit is visible', id);
  };
  const audit = async (): Promise<void> => {
    const rows = await client.transaction((tx) => tx.range({ prefix: 'acct/' }));
    check(rows.reduce((sum, { value }) => sum + value, 0) === TOTAL, 'audits have the total', rows);
  };
  const leaveDuty = (store: Store, own: string, other: string) =>
    store.transaction(async (tx) => {
      if (await tx.get(other)) await tx.put(own, 0);
    });
  const skew = async (): Promise<void> => {
    const both = await Promise.allSettled([
      leaveDuty(client, 'duty/a', 'duty/z'),
      leaveDuty(local, 'duty/z', 'duty/a'),
    ]);
    for (const each of both)
      if (each.status === 'rejected' && !/^TXN_/.test(each.reason.code)) throw each.reason;
    const rows = await client.transaction((tx) => tx.range({ prefix: 'duty/' }));
    check(
      rows.some(({ value }) => value === 1),
      'no write skew',
      rows,
    );
    await client.batch(rows.map(({ key }) => ({ type: 'put', key, value: 1 })));
  };
  const increments = { acknowledged: 0, attempted: 0 };
  const increment = async (): Promise<void> => {
    increments.attempted += 1;
    await client.increment('count');
    increments.acknowledged += 1;
  };
  const signUp = async (): Promise<void> => {
    const store = drawOne(random, [client, local]);
    const key = `user/${drawInteger(random, 0, 5)}`;
    const user = {
      email: `e${drawInteger(random, 0, 4)}`,
      city: drawOne(random, ['Oslo', 'Lima']),
    };
    if (random() < 0.2) await store.delete(key);
    else await store.put(key, user, random() < 0.2 ? { ttlMs: 300 } : {});
  };
  const puts = new Set<string>();
  const putPlainly = async (id: string): Promise<void> => {
    const key = `put/${drawInteger(random, 0, 9)}`;
    puts.add(`${key}@${await client.put(key, id)}`);
  };

  const copy = new Map<string, { value: unknown; version: number }>();
  const seen = new Set<string>();
  const following = new AbortController();
  const follow = async (): Promise<void> => {
    let after: string | undefined;
    for (let turn = 0; !following.signal.aborted; turn += 1) {
      for await (const change of [client, local][turn % 2]!.changes({
        after,
        signal: following.signal,
      })) {
        after = change.position;
        if (change.type === 'current') isListed();
        else if (change.type === 'delete') copy.delete(change.key);
        else {
          const version = Number(change.version);
          check(
            version > (copy.get(change.key)?.version ?? 0),
            'the feed keeps the order of a key',
            change,
          );
          copy.set(change.key, { value: change.value, version });
          seen.add(`${change.key}@${version}`);
        }
        if (random() < 0.1) break;
      }
    }
  };
  let isListed = (): void => {};
  const listed = new Promise<void>((resolve) => (isListed = resolve));
  const feed = follow().catch((error) => {
    if (!following.signal.aborted) throw error;
  });
  await deployment.run(Promise.race([listed, feed]));

  /** A client that dies in the middle of its transactions. */
  const dieRepeatedly = async (): Promise<void> => {
    for (let life = 0; isWriting; life += 1) {
      const id = `y${life}`;
      const working = open(id).then(async (store) => {
        for (let serial = 0; ; serial += 1) await move(store, `${id}-${serial}`);
      });
      await Promise.race([Promise.allSettled([working]), elapse(drawInteger(random, 150, 400))]);
      world.crash(id);
      await elapse(drawInteger(random, 1_500, 3_000));
    }
  };

  let alterations = 0;
  const indexes = ['email'];
  const alter = async (): Promise<void> => {
    const isRefused = (error: unknown): void => {
      if (!(error instanceof AlterationRefused)) throw error;
    };
    const changes = drawOne(random, ALTERATIONS);
    const altering = deployment.alter('s', changes).then(() => {
      alterations += 1;
      indexes.push(...Object.keys(changes.indexes ?? {}));
    }, isRefused);
    void Promise.allSettled([altering]);
    if (random() < 0.25) {
      await elapse(drawInteger(random, 100, 3_000));
      await deployment.cancelAlteration('s');
    }
    await altering;
  };

  const pace = { crashEveryMs: 2_500, partitionEveryMs: 4_000, pauseEveryMs: 5_000 };
  const nemesis = chaos(world, { ...pace, nodes: MEMBERS, durationMs: CHAOS_MS });
  const workers = [
    repeat('c', transfer(client)),
    repeat('m', transfer(local)),
    repeat('p', putPlainly),
    ...[audit, skew, increment, signUp].map((work) => repeat('', work)),
    dieRepeatedly(),
  ];
  const altering = awaitedLater(alter());
  await deployment.run(Promise.race([...workers, feed, elapse(CHAOS_MS)]));
  nemesis.stop();
  await deployment.run(Promise.race([...workers, feed, altering]));
  isWriting = false;
  await deployment.run(Promise.all(workers));
  await world.runFor(2_500);

  const stored = new Map<string, { value: unknown; version: number }>();
  await deployment.run(
    (async () => {
      for await (const { key, value, version, expiresAtMs } of scan(client)) {
        check(expiresAtMs === undefined, 'keys expire', key);
        stored.set(key, { value, version: Number(version) });
      }
      for (const [id, name] of uncertain) {
        if (committed.has(id) || failed.has(id)) continue;
        ((await local.resolveTransaction(name)) === 'committed' ? committed : failed).add(id);
      }
      const users = [...stored].filter(([key]) => key.startsWith('user/'));
      const emails = users.map(([, { value }]) => (value as { email: string }).email);
      check(new Set(emails).size === emails.length, 'addresses are unique', users);
      for (const index of indexes) {
        const keys = (await client.transaction((tx) => tx.query(index)))
          .map(({ key }) => key)
          .sort();
        check(String(keys) === String(users.map(([key]) => key)), `index ${index} equals a scan`, [
          keys,
          users,
        ]);
      }
    })(),
  );
  const total = ACCOUNTS.reduce((sum, key) => sum + Number(stored.get(key)?.value), 0);
  check(total === TOTAL, 'the bank keeps its total', total);
  for (const id of committed) check(stored.has(`receipt/${id}`), 'a commit stays', id);
  for (const id of failed) check(!stored.has(`receipt/${id}`), 'a failure has no effect', id);
  const count = Number(stored.get('count')?.value ?? 0);
  check(
    count >= increments.acknowledged && count <= increments.attempted,
    'increments count once',
    [count, increments],
  );
  const textOf = (map: typeof stored): string => JSON.stringify([...map].sort());
  await world.reaches(() => textOf(copy) === textOf(stored), { withinMs: 10_000 });
  check(textOf(copy) === textOf(stored), 'the feed ends at the stored state', [
    ...copy,
    'and',
    ...stored,
  ]);
  for (const put of puts) check(seen.has(put), 'the feed misses nothing', put);
  following.abort();
  await deployment.run(feed);
  const { events, crashes } = world.counts();
  return {
    transfers: committed.size,
    uncertain: uncertain.size,
    alterations,
    changes: seen.size,
    crashes,
    events,
  };
}
