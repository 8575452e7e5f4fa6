/**
 * Verification: reads every record from each node's replica and compares it with the source.
 *
 * Each node is read with `?consistency=stale`, so that it serves its local state, after it has
 * applied every entry committed by the last acknowledged write. The live clients' keys are checked
 * too: a node must hold the last acknowledged value or a later one.
 */
import type { DataSet } from './data-set.ts';
import type { NodeView } from './state.ts';
import { scanNode } from './store.ts';

const CATCH_UP_WITHIN_MS = 120_000;

export interface Verdict {
  /** Missing records and live keys, summed over the nodes. */
  readonly lost: number;
  /** Keys with a wrong value, plus unexpected keys under the data set's prefix. */
  readonly wrong: number;
}

/** The part of the cluster that verification uses. */
export interface ReadableCluster {
  readonly ids: readonly string[];
  view(id: string): NodeView;
  freshCommitIndex(): Promise<number>;
  waitUntil(
    condition: () => boolean,
    otherwise: string,
    withinMs: number,
    signal: AbortSignal,
  ): Promise<void>;
}

export interface ReadBackOptions {
  readonly cluster: ReadableCluster;
  readonly dataSet: DataSet;
  readonly livePrefix: string;
  readonly live: ReadonlyMap<string, number>;
  readonly onRecord: () => void;
  readonly onNode: (id: string, verdict: Verdict) => void;
  readonly signal: AbortSignal;
}

export async function readBack(options: ReadBackOptions): Promise<Verdict> {
  const { cluster, dataSet, onNode, signal } = options;
  const expected = new Map(dataSet.records.map(({ key, value }) => [key, value]));
  const target = await cluster.freshCommitIndex();
  const verdicts = cluster.ids.map(async (id) => {
    const caughtUp = (): boolean => {
      const { state, status } = cluster.view(id);
      return state === 'running' && (status?.appliedIndex ?? 0) >= target;
    };
    await cluster.waitUntil(caughtUp, `${id} did not catch up`, CATCH_UP_WITHIN_MS, signal);
    const verdict = await readNode(cluster.view(id).httpUrl, expected, options);
    onNode(id, verdict);
    return verdict;
  });
  const all = await Promise.all(verdicts);
  return {
    lost: all.reduce((sum, verdict) => sum + verdict.lost, 0),
    wrong: all.reduce((sum, verdict) => sum + verdict.wrong, 0),
  };
}

async function readNode(
  url: string,
  expected: ReadonlyMap<string, string>,
  { dataSet, livePrefix, live, onRecord, signal }: ReadBackOptions,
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
    onRecord();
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
