/** The dataflow graph that a `Pipeline` builds and a `Task` runs. */
import type { StateMap } from './state.ts';
import type { Timers } from './timers.ts';

/** Receives a record. A record without a key has the key `''`. In a table, `null` deletes. */
export type Emit = (key: string, value: unknown, timestamp: number) => void;

export type Reject = (key: string, value: unknown, timestamp: number, cause: unknown) => void;

/** One instance of a node: synchronous, deterministic, with all its state in state maps. */
export interface Operator {
  /** One function per input of the node. */
  readonly inputs: readonly Emit[];
  /**
   * Called when the watermark of an input rises; `watermark` is the minimum of `inputs`. Returns
   * the watermark of the output. Without this method the minimum is passed on. It is called
   * again with the same arguments if its timers ran out of budget.
   */
  advance?(watermark: number, inputs: readonly number[]): number;
  /** Called in topological order once a record or watermark has propagated. It may emit. */
  settle?(): void;
  /** Drops caches, because the task's state is leaving memory. */
  evict?(): void;
}

/** What a task passes to `create`. */
export interface OperatorContext {
  readonly emit: Emit;
  /** The named sink, which the node must list in `sinks`. */
  sink(name: string): Emit;
  /** Counts late records and sends them to the named sink, if any. */
  late(name: string | undefined): Emit;
  /**
   * The state map `<node id>/<name>`.
   * @param reindex rebuilds timers and indexes from one restored entry, in no particular order
   */
  state<V>(name: string, reindex?: (key: string, value: V) => void): StateMap<V>;
  /**
   * Receives a record that the operator cannot process, and sets it aside as a dead letter.
   * Undefined if the job has no dead letters. If it is defined, the job continues after a failure,
   * so an operator that throws on an input must leave its state as it was.
   */
  readonly reject?: Reject | undefined;
  /** A map that is derived from the state, and so is never committed. */
  index<V>(name: string): StateMap<V>;
  timers(name: string): Timers;
}

export interface SourceSettings {
  readonly name: string;
  readonly table: boolean;
  readonly versioned: boolean;
  readonly timestamp: ((value: unknown) => unknown) | undefined;
  readonly maxOutOfOrderMs: number;
  readonly maxFutureMs: number;
  readonly idleMs: number | undefined;
  readonly invalid: string | undefined;
}

export interface NodeSpec {
  readonly kind: string;
  /** The kind and every setting that gives meaning to stored state. Part of the fingerprint. */
  readonly label: string;
  readonly inputs: readonly GraphNode[];
  /** Whether the node changes keys, so that its output must be repartitioned. */
  readonly repartitions?: boolean;
  /** Whether each record of the first input reads the rows that the second has delivered. */
  readonly looksUpRows?: boolean;
  /** The sinks that the node writes to, side outputs included. */
  readonly sinks?: readonly string[];
  readonly source?: SourceSettings;
  /** The name under which the state map `<id>/rows` can be queried. */
  readonly name?: string | undefined;
  create(context: OperatorContext): Operator;
}

export interface GraphNode extends NodeSpec {
  /** The index in `Pipeline.nodes`, which is in topological order. */
  readonly id: number;
}

export function sinksOf(nodes: readonly GraphNode[]): string[] {
  return [...new Set(nodes.flatMap((node) => node.sinks ?? []))];
}

export function mermaidOf(nodes: readonly GraphNode[]): string {
  const quote = (text: string): string =>
    `"${text.replace(/[^\p{L}\p{N} ,.=_-]/gu, (character) => `#${character.codePointAt(0)};`)}"`;
  const sinks = sinksOf(nodes);
  const lines = sinks.map((name, index) => `s${index}[(${quote(name)})]`);
  for (const { id, kind, label, inputs, source, sinks: names = [] } of nodes) {
    const targets = names.map((name) => `s${sinks.indexOf(name)}`);
    if (kind !== 'sink') {
      lines.push(source ? `n${id}([${quote(label)}])` : `n${id}[${quote(label)}]`);
      lines.push(...targets.map((target) => `n${id} -.-> ${target}`));
    }
    lines.push(
      ...inputs.map((from) => `n${from.id} --> ${kind === 'sink' ? targets[0] : `n${id}`}`),
    );
  }
  return ['flowchart LR', ...lines].join('\n  ');
}
