/**
 * Cuts a dataset's lineage into stages, as Spark does (Zaharia et al., "Resilient Distributed
 * Datasets", 2012, section 5.1).
 *
 * A stage reads an input or a shuffle, applies steps to one row at a time, and writes a shuffle or
 * the result. It runs as one task per split of its input or partition of its shuffle.
 *
 * Invariants: a stage's parents precede it, and the last stage writes the result. Every process
 * derives the same stages from the same job, so a task names its stage by index.
 */
import { crc32, show } from '@ds/internal';
import {
  DATASET,
  type Dataset,
  type InputOptions,
  type JoinKind,
  type KeySelector,
  type Lineage,
  type Reducer,
  type RowFunction,
} from './dataset.ts';
import type { Key } from './keys.ts';

/** The right side of a join is read first. Other shuffles have only a left side. */
export const RIGHT = 0;
export const LEFT = 1;
export type Side = typeof RIGHT | typeof LEFT;

export type Source =
  | { readonly kind: 'input'; readonly name: string; readonly options: InputOptions }
  | { readonly kind: 'reduce'; readonly reduce: Reducer }
  | { readonly kind: 'sort'; readonly order: Order }
  | { readonly kind: 'sort-merge' | 'partitioned'; readonly type: JoinKind };

export type Step =
  | { readonly kind: 'map' | 'filter' | 'flatMap'; readonly call: RowFunction }
  | {
      readonly kind: 'broadcast';
      readonly stage: number;
      readonly key: KeySelector;
      readonly type: JoinKind;
    };

/** `'hashed'` sorts by hash and then by key. It brings equal keys together, and compares faster. */
export type Order = 'ascending' | 'descending' | 'hashed';

export interface Shuffle {
  readonly side: Side;
  /** Absent if the rows are `[key, value]` pairs, which `reduce` combines. */
  readonly key?: KeySelector;
  readonly reduce?: Reducer;
  readonly order: Order | 'none';
  /** Whether keys are spread over all partitions, instead of going to a single one. */
  readonly isPartitioned: boolean;
}

export interface Stage {
  /** For progress and errors, as in `flights > map`. */
  readonly name: string;
  readonly source: Source;
  /** The stages whose shuffles the source reads: for a join, the right side and then the left. */
  readonly parents: readonly number[];
  readonly steps: readonly Step[];
  /** Absent in the last stage. */
  readonly shuffle?: Shuffle;
}

export interface Plan {
  readonly stages: readonly Stage[];
  /** A checksum of the stages and the source text of their functions. */
  readonly fingerprint: number;
  /** A checksum of the job file, which also covers its constants and helpers. `null` without one. */
  readonly fileChecksum: number | null;
}

/** The jobs of a job file, by the name of their export. */
export type Plans = ReadonlyMap<string, Plan>;

export function plansOf(exported: object, fileChecksum: number | null = null): Plans {
  const jobs = Object.entries(exported).filter(([, value]) => DATASET.accepts(value));
  return new Map(jobs.map(([name, job]) => [name, { ...planOf(job), fileChecksum }]));
}

function planOf(job: Dataset): Omit<Plan, 'fileChecksum'> {
  const stages: Stage[] = [];
  const planned = new Map<Lineage, Stage>();
  const close = (node: Lineage, shuffle: Shuffle): number =>
    stages.push({ ...open(node), shuffle }) - 1;
  // A dataset that is used twice shares the shuffles that lead to it.
  const open = (node: Lineage): Stage => {
    if (!planned.has(node)) planned.set(node, openStage(node, open, close));
    return planned.get(node)!;
  };
  const last = open(job.lineage as Lineage);
  stages.push(last);
  const text = JSON.stringify(stages, (_, value) =>
    typeof value === 'function' ? String(value).replace(/\s+/g, ' ') : value,
  );
  return { stages, fingerprint: crc32(new TextEncoder().encode(text)) };
}

function openStage(
  node: Lineage,
  open: (node: Lineage) => Stage,
  close: (node: Lineage, shuffle: Shuffle) => number,
): Stage {
  const begin = (name: string, source: Source, ...parents: number[]): Stage => {
    return { name, source, parents, steps: [] };
  };
  const extend = (stage: Stage, name: string, step: Step): Stage => {
    return { ...stage, name: `${stage.name} > ${name}`, steps: [...stage.steps, step] };
  };
  switch (node.kind) {
    case 'input':
      return begin(node.name, node);
    case 'map':
    case 'filter':
    case 'flatMap':
      return extend(open(node.parent), node.kind, { kind: node.kind, call: node.call });
    case 'reduceByKey': {
      const { reduce } = node;
      const shuffle = { side: LEFT, reduce, order: 'hashed', isPartitioned: true } as const;
      return begin(node.kind, { kind: 'reduce', reduce }, close(node.parent, shuffle));
    }
    case 'sortBy': {
      const { key, descending } = node;
      const order = descending ? 'descending' : 'ascending';
      const parent = close(node.parent, { side: LEFT, key, order, isPartitioned: false });
      return begin(node.kind, { kind: 'sort', order }, parent);
    }
    case 'join': {
      const { on, type, strategy } = node;
      const name = `${strategy} join`;
      const order = strategy === 'sort-merge' ? 'hashed' : 'none';
      const isPartitioned = strategy !== 'broadcast';
      const right = close(node.right, { side: RIGHT, key: on[1], order, isPartitioned });
      if (strategy === 'broadcast') {
        return extend(open(node.parent), name, { kind: strategy, stage: right, key: on[0], type });
      }
      const left = close(node.parent, { side: LEFT, key: on[0], order, isPartitioned });
      return begin(name, { kind: strategy, type }, right, left);
    }
  }
}

/** The stages that a stage's broadcast joins read entirely, in the order of its steps. */
export function broadcastsOf(stage: Stage): number[] {
  return stage.steps.flatMap((step) => (step.kind === 'broadcast' ? [step.stage] : []));
}

/** A missing field is an error: as `null`, a misspelled name would silently match nothing. */
export function selectKey(key: KeySelector, row: unknown): Key {
  if (typeof key === 'function') return key(row) as Key;
  const value = (row as Record<string, Key> | null | undefined)?.[key];
  if (value !== undefined) return value;
  const fields = Object(row) === row ? Object.keys(row as object).join(', ') : show(row);
  throw new TypeError(
    `a row has no field '${key}', only ${fields}: correct the key, or pass a function ` +
      'that returns null for such rows',
  );
}
