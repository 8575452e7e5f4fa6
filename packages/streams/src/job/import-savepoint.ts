/**
 * Starts a job from a savepoint. Each new task replays the saved changelogs of its operators, and
 * commits the entries of its own keys under their new names. The keys of the saved tasks are
 * disjoint, so an interrupted import that starts over arrives at the same state.
 */
import { show } from '@ds/internal';
import type { Journal } from '@ds/journal';
import { StreamsError } from '../errors.ts';
import type { GraphNode } from '../graph.ts';
import { joinKeyOf } from '../joins/join.ts';
import { operatorAddress, storedAddress, WATERMARKS } from '../key-watermarks.ts';
import type { Changelog } from './changelog.ts';
import { type JobContext, yielder } from './context.ts';
import {
  type Change,
  type Commit,
  CommitReader,
  MAX_TIME,
  MIN_TIME,
  missing,
  type Progress,
  savedTaskStream,
} from './format.ts';
import { checkSource, type Layout } from './manifest.ts';
import { partitionOf, type Stage, storedStages, type TaskId, taskName, tasksOf } from './plan.ts';
import { START } from './processor.ts';
import { readSavepoint, type Saved, savepointFailed } from './savepoint.ts';

interface Anchor {
  readonly stage: Stage;
  readonly node: GraphNode;
}

const NO_OUTPUT = { pieces: [], totalBytes: 0, largestRecordBytes: 0 };

/** @throws {StreamsError} `STREAMS_SAVEPOINT_FAILED` unless it exists and is complete */
export async function completeSavepoint(
  journal: Journal<unknown>,
  name: string,
  signal: AbortSignal,
): Promise<Saved> {
  const saved = await readSavepoint(journal, name, signal);
  if (saved?.tasks) return saved;
  const reason = saved ? 'is incomplete' : 'does not exist in this journal';
  throw savepointFailed(name, `${reason}; take it with job.savepoint()`);
}

/**
 * Decides which saved source or stateful operator (an *anchor*) passes its state to which new one.
 * Sources and named aggregates match by name. Any other two match if their settings are equal, and
 * so are those of all anchors upstream of them. Failing that, they match if they are the only
 * unmatched ones with these settings.
 */
function match(stages: readonly Stage[], saved: readonly Stage[]): Map<GraphNode, Anchor> {
  const anchorsOf = (all: readonly Stage[]): Anchor[] =>
    all.flatMap((stage) => stage.anchors.map((node) => ({ stage, node })));
  const [fresh, old] = [anchorsOf(stages), anchorsOf(saved)];
  const isAnchor = new Set([...fresh, ...old].map(({ node }) => node));
  const lineage = (node: GraphNode): string => {
    const inputs = node.inputs.map(lineage).join();
    return isAnchor.has(node) ? `${JSON.stringify(node.label)}(${inputs})` : inputs;
  };
  const pairs = new Map<GraphNode, Anchor>();
  for (const signature of [lineage, (node: GraphNode) => node.label]) {
    const taken = new Set(pairs.values());
    const left = fresh.filter(({ node }) => !pairs.has(node));
    for (const anchor of left) {
      const isAlike = ({ node }: Anchor) => signature(node) === signature(anchor.node);
      const peers = left.filter(isAlike);
      const candidates = old.filter((it) => !taken.has(it) && isAlike(it));
      // Operators that are alike in every way pair in order, unless their number has changed.
      const isClear =
        peers.length === candidates.length && (signature === lineage || peers.length === 1);
      if (isClear) pairs.set(anchor.node, candidates[peers.indexOf(anchor)]!);
    }
  }
  return pairs;
}

/** @throws {StreamsError} `STREAMS_PIPELINE_CHANGED` if the job cannot continue from `saved` */
export function checkImport(
  name: string,
  saved: Saved,
  layout: Layout,
  stages: readonly Stage[],
  allowDroppedState: boolean,
): void {
  const old = storedStages(saved.pipeline, saved.partitions);
  const pairs = match(stages, old);
  const changed = (problem: string) =>
    new StreamsError('STREAMS_PIPELINE_CHANGED', `savepoint ${show(name)} has ${problem}`);
  const kept = new Set([...pairs.values()].map(({ node }) => node));
  const lost = old.flatMap(({ anchors }) =>
    anchors.filter((it) => !kept.has(it) && it.kind !== 'merge'),
  );
  if (lost.length > 0 && !allowDroppedState) {
    const labels = lost.map(({ label }) => `'${label}'`).join(', ');
    throw changed(
      `state of ${labels} that matches no operator of the pipeline, or several; keep the operator's settings, or set allowDroppedState`,
    );
  }
  for (const [index, { source, partitions }] of stages.entries()) {
    const original = source && pairs.get(source)?.stage;
    if (!original) continue;
    checkSource(
      `savepoint ${show(name)}`,
      saved.sources[old.indexOf(original)]!,
      layout.sources[index]!,
    );
    if (original.partitions === partitions) continue;
    throw changed(
      `offsets for ${original.partitions} partitions of '${source.source!.name}', got ${partitions}; use the original source`,
    );
  }
}

/** Commits the task's share of the savepoint from which its job started. */
export async function importSavepoint(
  job: JobContext,
  [stage, partition]: TaskId,
  changelog: Changelog,
  signal: AbortSignal,
): Promise<void> {
  const { name, id } = job.manifest.savepoint!;
  const saved = await completeSavepoint(job.journal, name, signal);
  if (saved.id !== id)
    throw savepointFailed(
      name,
      `was replaced before job '${job.name}' read it; delete the job and start again`,
    );
  const pairs = match(job.stages, storedStages(saved.pipeline, saved.partitions));
  const pause = yielder(job.clock, signal);

  async function* commitsOf(task: TaskId): AsyncIterable<{ commit: Commit; changes: Change[] }> {
    const stream = savedTaskStream(name, id, taskName(...task));
    const reader = new CommitReader(0);
    let version = 0;
    for await (const page of job.journal.read({ stream, signal })) {
      for (const record of page) {
        version = record.version;
        const next = reader.add(record);
        if (next) yield next;
        await pause();
      }
    }
    if (version < saved.tasks![taskName(...task)]!.records) throw missing(stream, version + 1);
  }

  let changes: string[] = [];
  let length = 0;
  const commit = async (imported: Progress['imported'], start?: Partial<Progress>) => {
    const progress = { cursors: [], time: MIN_TIME, drained: false, imported, ...start };
    await changelog.commit(changes, NO_OUTPUT, progress);
    [changes, length] = [[], 0];
  };
  const setWatermark = (node: GraphNode, watermark: unknown) =>
    changes.push(JSON.stringify([WATERMARKS, `${stage.ids.get(node)}`, String(watermark)]));

  if (stage.source) {
    const original = pairs.get(stage.source);
    // A source that is new starts at its oldest retained message.
    if (original === undefined) return;
    let [last, watermark] = [undefined as Commit | undefined, '-Infinity' as unknown];
    for await (const next of commitsOf([original.stage, partition])) {
      last = next.commit;
      watermark = next.changes.find(([map]) => map === WATERMARKS)?.[2] ?? watermark;
    }
    const hasEnded = last!.time === MAX_TIME;
    if (hasEnded && !job.sources.get(stage.source.source!.name)!.bounded) {
      const message = `savepoint ${show(name)} has processed '${stage.source.source!.name}' to its end as a bounded source, got an unbounded one; use the original source`;
      throw new StreamsError('STREAMS_PIPELINE_CHANGED', message);
    }
    setWatermark(stage.source, watermark);
    const cursors = [{ ...START, offset: last!.cursors[0]!.offset }];
    return commit('fully', { cursors, time: hasEnded ? MIN_TIME : last!.time });
  }

  const own = stage.anchors.flatMap((node) =>
    pairs.has(node) ? [{ node, old: pairs.get(node)! }] : [],
  );
  const byOldId = new Map(own.map(({ node, old }) => [`${old.node.id}`, node]));
  for (const task of tasksOf([...new Set(own.map(({ old }) => old.stage))])) {
    for await (const next of commitsOf(task)) {
      for (const [storedMap, storedKey, ...value] of next.changes) {
        const [map, key] = operatorAddress(storedMap, storedKey);
        const [oldId, part] = map.split('/');
        const node = byOldId.get(oldId!);
        if (node === undefined) continue;
        const recordKey =
          node.kind === 'join' && part !== WATERMARKS ? joinKeyOf(node.label, key) : key;
        if (partitionOf(recordKey, stage.partitions) !== partition) continue;
        changes.push(
          JSON.stringify([...storedAddress(`${stage.ids.get(node)}/${part}`, key), ...value]),
        );
        length += changes.at(-1)!.length;
        if (length >= job.maxAppendBytes / 2) await commit('partly');
      }
    }
  }
  // Idleness can leave the saved tasks at different watermarks. The greatest reopens no window.
  for (const { node: entry } of stage.inputs) {
    const watermarks = own.flatMap(({ node, old }) =>
      tasksOf([old.stage]).flatMap((task) => {
        const cut = saved.tasks![taskName(...task)]!.watermarks;
        const inputs = cut?.[old.stage.anchors.indexOf(old.node)];
        return node.inputs.flatMap((input, at) =>
          input === entry ? [Number(inputs?.[at] ?? Infinity)] : [],
        );
      }),
    );
    setWatermark(entry, Math.max(...watermarks));
  }
  await commit('fully');
}
