/**
 * A cluster member that writes continuously and reports each acknowledged write to its parent.
 * It is bundled twice: against a release and against this checkout.
 */
import { setTimeout as wait } from 'node:timers/promises';
import { type OpenClusterOptions, openCluster } from '@ds/cluster';

export type Kind = 'put' | 'lock' | 'append' | 'batch' | 'ttl' | 'kv';

export interface Replica {
  readonly entries: readonly { key: string; value: unknown; version: number }[];
  readonly journal: readonly { data: unknown }[];
  readonly kv: readonly string[];
}

export type Report =
  | { readonly kind: Kind; readonly id: string }
  | { readonly kind: 'replica'; readonly replica: Replica };

const [run, options] = JSON.parse(process.argv[2]!) as [string, OpenClusterOptions];
const cluster = await openCluster({ ...options, onProblem: () => {} });
const report = (message: Report): boolean => process.send!(message);

const WRITES: Record<Kind, (id: string) => Promise<unknown>> = {
  put: (id) => cluster.put(`put/${id}`, id),
  // Deliberately unfenced: only mutual exclusion prevents a lost update.
  lock: (id) =>
    cluster.lock('list', async () => {
      const list = ((await cluster.get('list')) ?? []) as string[];
      await cluster.put('list', [...list, id]);
    }),
  append: (id) => cluster.journal.append([{ stream: 'log/1', records: [{ type: 'w', data: id }] }]),
  batch: (id) =>
    cluster.batch([
      { type: 'put', key: `left/${id}`, value: id, ifVersion: 0 },
      { type: 'put', key: `right/${id}`, value: id },
    ]),
  ttl: async (id) => {
    await cluster.put(`short/${id}`, id, { ttlMs: 100 });
    await cluster.put(`long/${id}`, id, { ttlMs: 3_600_000 });
  },
  // A restart of the leader can fail a call. Repeating this one is harmless.
  kv: (id) =>
    cluster.kv.put(id, id).catch((error) => {
      if (error.code !== 'KV_UNCERTAIN' && error.code !== 'KV_UNAVAILABLE') throw error;
      return WRITES.kv(id);
    }),
};

let isWriting = true;
const kinds = Object.keys(WRITES) as Kind[];
const writers = kinds.map(async (kind) => {
  for (let serial = 0; isWriting; serial += 1) {
    const id = `${run}-${serial}`;
    await WRITES[kind](id);
    report({ kind, id });
    await wait(20);
  }
});

process.on('disconnect', () => process.exit(1));
process.on('message', async (command: 'read' | 'exit') => {
  isWriting = false;
  await Promise.all(writers);
  if (command === 'exit') {
    await cluster.close();
    process.exit(0);
  }
  const journal: { data: unknown }[] = [];
  for await (const page of cluster.journal.read({})) journal.push(...page);
  const { entries } = await cluster.kv.range({ limit: 10_000 });
  const kv = entries.map(({ value }) => new TextDecoder().decode(value));
  report({ kind: 'replica', replica: { entries: await cluster.entries(''), journal, kv } });
});
