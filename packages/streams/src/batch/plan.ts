/**
 * Cuts a dataset's lineage into stages, as Spark does (Zaharia et al., "Resilient Distributed
 * Datasets", 2012, section 5.1).
 *
 * A stage reads an input or a shuffle, applies steps to one row at a time, and writes a shuffle or
 * the result. It runs as one task per split of its input or partition of its shuffle.
 *
 * A union needs no shuffle of its own: the following steps are added to the stages of each of its
 * branches, and the next shuffle has them all as parents. Where one stage must see all rows, as for
 * a limit or the result, they are gathered through a shuffle with a single key.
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
import { contentKey, type Key } from './keys.ts';

/**
 * The numbers of the two sides of a join. They put the right side first, because it is read first.
 * A shuffle that is not for a join has only a left side.
 */
export const RIGHT = 0;
export const LEFT = 1;
export type Side = typeof RIGHT | typeof LEFT;

export type Source =
  | { readonly kind: 'input'; readonly name: string; readonly options: InputOptions }
  | { readonly kind: 'reduce'; readonly reduce: Reducer }
  | { readonly kind: 'sort'; readonly order: Order }
  | { readonly kind: 'gather' }
  | { readonly kind: 'sort-merge' | 'partitioned'; readonly type: JoinKind };

export type Step =
  | { readonly kind: 'map' | 'filter' | 'flatMap'; readonly call: RowFunction }
  | { readonly kind: 'limit'; readonly count: number }
  | {
      readonly kind: 'broadcast';
      readonly stage: number;
      readonly key: KeySelector;
      readonly type: JoinKind;
    };

/**
 * The order in which a shuffle sorts its keys. `'hashed'` sorts by the key's hash and then by the
 * key. That is enough to bring equal keys together, and is faster than comparing whole keys.
 */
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
  /**
   * The earlier stages whose shuffled output this stage reads. For a join, the stages of the right
   * side come first.
   */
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

/**
 * Marks a function that the planner supplies, as opposed to one of the user's. The job's
 * fingerprint then includes `description` instead of the function's source text, which differs
 * between the builds of this package.
 */
function builtIn<Call extends object>(call: Call, ...description: unknown[]): Call {
  return Object.assign(call, { toJSON: () => description });
}

const GATHERED: Shuffle = {
  side: LEFT,
  key: /* @__PURE__ */ builtIn(() => 0, 'zero'),
  order: 'none',
  isPartitioned: false,
};

/** Collects the stages whose shuffle is decided. The others are still open for more steps. */
class Planner {
  readonly stages: Stage[] = [];
  readonly #opened = new Map<Lineage, readonly Stage[]>();

  /**
   * Returns the stages that compute the dataset `node`: one for each branch of a union, or else
   * one. The result is cached, so that a dataset that is used twice is shuffled only once.
   */
  open(node: Lineage): readonly Stage[] {
    if (!this.#opened.has(node)) this.#opened.set(node, openStages(node, this));
    return this.#opened.get(node)!;
  }

  /** Returns the indexes of the stages, which ascend in the order of their rows. */
  close(branches: readonly Stage[], shuffle: Shuffle): number[] {
    return branches.map((branch) => this.stages.push({ ...branch, shuffle }) - 1);
  }

  /** A stage whose first task reads all rows of the branches, in order. */
  gather(name: string, branches: readonly Stage[]): Stage {
    return begin(name, { kind: 'gather' }, this.close(branches, GATHERED));
  }

  openOne(node: Lineage): Stage {
    const branches = this.open(node);
    return branches.length === 1 ? branches[0]! : this.gather('union', branches);
  }
}

function planOf(job: Dataset): Omit<Plan, 'fileChecksum'> {
  const planner = new Planner();
  const { stages } = planner;
  stages.push(planner.openOne(job.lineage as Lineage));
  const text = JSON.stringify(stages, (_, value) =>
    typeof value === 'function' ? String(value).replace(/\s+/g, ' ') : value,
  );
  return { stages, fingerprint: crc32(new TextEncoder().encode(text)) };
}

function begin(name: string, source: Source, parents: readonly number[]): Stage {
  return { name, source, parents, steps: [] };
}

function extend(stages: readonly Stage[], name: string, step: Step): Stage[] {
  return stages.map((stage) => {
    return { ...stage, name: `${stage.name} > ${name}`, steps: [...stage.steps, step] };
  });
}

function openStages(node: Lineage, planner: Planner): readonly Stage[] {
  const reduced = (pairs: readonly Stage[], reduce: Reducer): Stage[] => {
    const shuffle = { side: LEFT, reduce, order: 'hashed', isPartitioned: true } as const;
    return [begin(node.kind, { kind: 'reduce', reduce }, planner.close(pairs, shuffle))];
  };
  switch (node.kind) {
    case 'input':
      return [begin(node.name, node, [])];
    case 'map':
    case 'filter':
    case 'flatMap':
      return extend(planner.open(node.parent), node.kind, { kind: node.kind, call: node.call });
    case 'union':
      return node.parents.flatMap((parent) => planner.open(parent));
    case 'reduceByKey':
      return reduced(planner.open(node.parent), node.reduce);
    case 'distinct': {
      const { key } = node;
      const keyed = (row: unknown): unknown => [
        key === undefined ? contentKey(row) : selectKey(key, row),
        row,
      ];
      const toPair: Step = { kind: 'map', call: builtIn(keyed, 'keyed', key) };
      const toRow: Step = { kind: 'map', call: builtIn((it) => (it as unknown[])[1], 'value') };
      const keepFirst: Reducer = builtIn((earlier) => earlier, 'first');
      const pairs = extend(planner.open(node.parent), node.kind, toPair);
      return reduced(pairs, keepFirst).map((stage) => ({ ...stage, steps: [toRow] }));
    }
    case 'limit': {
      // Each task contributes its first rows, and one task takes the first of those.
      const step: Step = { kind: 'limit', count: node.count };
      const limited = extend(planner.open(node.parent), node.kind, step);
      return [{ ...planner.gather(node.kind, limited), steps: [step] }];
    }
    case 'sortBy': {
      const { key, descending } = node;
      const order = descending ? 'descending' : 'ascending';
      const shuffle = { side: LEFT, key, order, isPartitioned: false } as const;
      const parents = planner.close(planner.open(node.parent), shuffle);
      return [begin(node.kind, { kind: 'sort', order }, parents)];
    }
    case 'join': {
      const { on, type, strategy } = node;
      const name = `${strategy} join`;
      const order = strategy === 'sort-merge' ? 'hashed' : 'none';
      const isPartitioned = strategy !== 'broadcast';
      const rights = isPartitioned ? planner.open(node.right) : [planner.openOne(node.right)];
      const right = planner.close(rights, { side: RIGHT, key: on[1], order, isPartitioned });
      const lefts = planner.open(node.parent);
      if (strategy === 'broadcast') {
        return extend(lefts, name, { kind: strategy, stage: right[0]!, key: on[0], type });
      }
      const left = planner.close(lefts, { side: LEFT, key: on[0], order, isPartitioned });
      return [begin(name, { kind: strategy, type }, [...right, ...left])];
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
