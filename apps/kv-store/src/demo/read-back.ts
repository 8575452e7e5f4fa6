/**
 * Verification: reads every record from each node's replica and compares it with the source.
 *
 * Each node is read with `?consistency=stale`, so that it serves its local state, after it has
 * applied the last acknowledged write. The live clients' keys are checked too: a node must hold the
 * last acknowledged value or a later one.
 *
 * A node that is killed meanwhile is read again from the start, once it has restarted and caught
 * up. A node that is removed meanwhile is left out.
 */
import { eitherSignal } from '@ds/internal';
import type { Cluster } from './cluster.ts';
import type { DataSet } from './data-set.ts';
import { scanNode } from './store.ts';

export interface Verdict {
  /** Missing records and live keys, summed over the nodes. */
  readonly lost: number;
  /** Keys with a wrong value, plus unexpected keys under the data set's prefix. */
  readonly wrong: number;
}

export interface ReadBackOptions {
  readonly cluster: Pick<Cluster, 'ids' | 'untilApplied'>;
  /** The log index of the last acknowledged write. */
  readonly lastIndex: number;
  readonly dataSet: DataSet;
  readonly livePrefix: string;
  readonly live: ReadonlyMap<string, number>;
  /** Reports how many of a node's records were read, or `undefined` if it is left out. */
  readonly onProgress: (id: string, records: number | undefined) => void;
  readonly onNode: (id: string, verdict: Verdict) => void;
  readonly signal: AbortSignal;
}

export async function readBack(options: ReadBackOptions): Promise<Verdict> {
  const { cluster, dataSet } = options;
  const expected = new Map(dataSet.records.map(({ key, value }) => [key, value]));
  const all = await Promise.all(cluster.ids.map((id) => verifyNode(id, expected, options)));
  return {
    lost: all.reduce((sum, verdict) => sum + (verdict?.lost ?? 0), 0),
    wrong: all.reduce((sum, verdict) => sum + (verdict?.wrong ?? 0), 0),
  };
}

async function verifyNode(
  id: string,
  expected: ReadonlyMap<string, string>,
  options: ReadBackOptions,
): Promise<Verdict | undefined> {
  const { cluster, lastIndex, onProgress, onNode } = options;
  for (;;) {
    onProgress(id, 0);
    const replica = await cluster.untilApplied(id, lastIndex, options.signal);
    if (replica === undefined) {
      onProgress(id, undefined);
      return undefined;
    }
    const signal = eitherSignal(options.signal, replica.lifetime);
    try {
      const verdict = await readNode(id, replica.httpUrl, expected, { ...options, signal });
      onNode(id, verdict);
      return verdict;
    } catch (error) {
      if (options.signal.aborted || !replica.lifetime.aborted) throw error;
    }
  }
}

async function readNode(
  id: string,
  url: string,
  expected: ReadonlyMap<string, string>,
  { dataSet, livePrefix, live, onProgress, signal }: ReadBackOptions,
): Promise<Verdict> {
  let found = 0;
  let wrong = 0;
  let previous = '';
  for await (const { key, value } of scanNode(url, dataSet.prefix, signal)) {
    const source = expected.get(key);
    // Require ascending keys: a duplicate could otherwise hide a missing record.
    if (source !== undefined && key > previous) found += 1;
    if (source !== value || key <= previous) wrong += 1;
    previous = key;
    onProgress(id, found);
  }
  let lost = expected.size - found;
  const held = new Map<string, string>();
  for await (const { key, value } of scanNode(url, livePrefix, signal)) held.set(key, value);
  for (const [key, value] of live) {
    const now = held.get(key);
    if (now === undefined) lost += 1;
    else if (!(Number(now) >= value)) wrong += 1;
  }
  return { lost, wrong };
}
