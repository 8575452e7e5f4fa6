/**
 * The bytes that a search reads from its store, with and without a filter for one tenant of a
 * thousand. Each search opens the index anew, so that no page is cached.
 * WordNet's entries are dealt to the tenants in turn, so each is spread over every page.
 */
import { openTextIndex } from '@ds/index/text';
import type { Bounds, KeyValueStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { definitions } from './datasets.ts';
import { inBatches } from './on-disk.ts';
import { wordPairs } from './workload.ts';

const TENANTS = 1_000;
let bytesRead = 0;

function counting(store: KeyValueStore): KeyValueStore {
  const counted = {
    get(key: Uint8Array) {
      const value = store.get(key);
      bytesRead += key.length + (value?.length ?? 0);
      return value;
    },
    *range(bounds?: Bounds) {
      for (const entry of store.range(bounds)) {
        bytesRead += entry.key.length + entry.value.length;
        yield entry;
      }
    },
    write: store.write.bind(store),
    sync: store.sync.bind(store),
  };
  return counted as unknown as KeyValueStore;
}

const corpus = [...definitions()];
const queries = wordPairs(corpus).map((words) => words.join(' '));

async function measure(partitionBy: string | undefined): Promise<object> {
  const store = counting(new MemoryStore());
  const fields = { title: 2, body: 1 };
  const options = { store, name: 't', fields, filters: ['tenant'], partitionBy };
  const index = await openTextIndex(options);
  const start = process.cpuUsage();
  await inBatches(corpus.entries(), (batch) =>
    index.write(
      batch.map(([at, entry]) => ({
        type: 'put',
        id: entry.id,
        value: { ...entry, tenant: at % TENANTS },
      })),
    ),
  );
  const indexingCpuMs = Math.round(process.cpuUsage(start).user / 1_000);
  const meanBytes = async (isFiltered: boolean): Promise<number> => {
    bytesRead = 0;
    for (const [at, query] of queries.entries()) {
      const where = isFiltered ? { tenant: (at * 11) % TENANTS } : undefined;
      (await openTextIndex(options)).search(query, { where });
    }
    return Math.round(bytesRead / queries.length);
  };
  const [filtered, unfiltered] = [await meanBytes(true), await meanBytes(false)];
  bytesRead = 0;
  const keys = [...store.range()].length;
  return {
    keys,
    storedBytes: bytesRead,
    indexingCpuMs,
    filtered,
    unfiltered,
    share: filtered / unfiltered,
  };
}

console.log(
  JSON.stringify({ partitioned: await measure('tenant'), plain: await measure(undefined) }),
);
