/**
 * Runs a graph, or one stage of it, for one partition: records and watermarks in, outputs and
 * state changes out. It reads no clock and does no I/O.
 *
 * A task that threw STREAMS_FUNCTION_FAILED may hold half of a record's effects: discard it.
 */
import { show } from '@ds/internal';
import { synchronous } from './aggregator.ts';
import { StreamsError } from './errors.ts';
import type { Emit, GraphNode, Operator, SourceSettings } from './graph.ts';
import { type StateChange, StateMap } from './state.ts';

/** The range of `Date`, which leaves room for window arithmetic in safe integers. */
const MAX_TIMESTAMP = 8.64e15;
const WATERMARKS = 'watermarks';

export interface TaskOptions {
  /** The nodes to run, in topological order. */
  readonly nodes: readonly GraphNode[];
  /** Called once per use of a sink, while the task is constructed. */
  readonly sink: (name: string) => Emit;
  /** Called once per node. Returns a receiver of its output if another stage consumes it. */
  readonly forward?: (node: GraphNode) => Emit | undefined;
  /** Receives the late records that have no sink. */
  readonly dropped?: Emit;
  /** Whether to record state changes for `drain`. @default true */
  readonly tracked?: boolean;
}

/** The output of a node. A node of another stage has a port without an operator. */
interface Port {
  watermark: number;
  emit: Emit;
  operator: Operator | undefined;
  readonly inputWatermarks: number[];
  readonly consumers: { readonly port: Port; readonly input: number }[];
}

export class Task {
  /** Late records since construction. */
  lateRecords = 0;
  readonly #ports: Port[] = [];
  readonly #nodes: readonly GraphNode[];
  /** The ids of sources and of upstream nodes in other stages. */
  readonly #entries: number[];
  readonly #settling: Operator[];
  readonly #maps = new Map<string, StateMap<unknown>>();

  constructor({ nodes, sink, forward, dropped, tracked = true }: TaskOptions) {
    this.#nodes = nodes;
    const state = <V>(name: string): StateMap<V> => {
      if (!this.#maps.has(name)) this.#maps.set(name, new StateMap(tracked));
      return this.#maps.get(name) as StateMap<V>;
    };
    state(WATERMARKS);
    const late = (name: string | undefined): Emit => {
      const emit = name === undefined ? dropped : sink(name);
      return (key, value, timestamp) => {
        this.lateRecords += 1;
        emit?.(key, value, timestamp);
      };
    };
    const upstream = new Set(nodes.flatMap((node) => node.inputs));
    const external = [...upstream].filter((node) => !nodes.includes(node));
    this.#entries = [...external, ...nodes.filter((node) => node.source)].map((node) => node.id);
    // Consumers are created first, so that operators call each other directly.
    for (const node of [...external, ...nodes].reverse()) {
      const consumers = nodes.flatMap(({ id, inputs }) =>
        inputs.flatMap((from, input) => (from === node ? [{ port: this.#ports[id]!, input }] : [])),
      );
      const isOwn = !external.includes(node);
      const targets = consumers.map(({ port, input }) => port.operator!.inputs[input]!);
      const forwarded = isOwn ? forward?.(node) : undefined;
      const emit = fanOut(forwarded ? [...targets, forwarded] : targets);
      const context = {
        emit,
        sink,
        late,
        state: <V>(name: string) => state<V>(`${node.id}/${name}`),
      };
      this.#ports[node.id] = {
        watermark: -Infinity,
        emit,
        operator: isOwn ? node.create(context) : undefined,
        inputWatermarks: node.inputs.map(() => -Infinity),
        consumers,
      };
    }
    this.#settling = nodes
      .map(({ id }) => this.#ports[id]!.operator!)
      .filter((each) => each.settle);
  }

  /**
   * Processes a record of a source: assigns its event time, pushes it, and advances the watermark.
   * @param nowMs the time against which `maxFutureMs` is checked
   * @throws {StreamsError} STREAMS_INVALID_TIMESTAMP, which leaves the task unchanged
   */
  ingest(node: GraphNode, key: string, value: unknown, timestamp: unknown, nowMs: number): void {
    this.ingestAt(node, key, value, eventTime(node.source!, value, timestamp), nowMs);
  }

  /** Like `ingest`, given the result of {@link eventTime}. */
  ingestAt(node: GraphNode, key: string, value: unknown, time: unknown, nowMs: number): void {
    const source = node.source!;
    const port = this.#ports[node.id]!;
    const isTime = typeof time === 'number' && Math.abs(time) <= MAX_TIMESTAMP;
    if (!isTime || time > nowMs + source.maxFutureMs) {
      const reason = isTime ? 'future' : 'missing';
      if (source.invalid === undefined) throw invalidTimestamp(source, reason, time);
      port.operator!.inputs[0]!(key, { reason, value }, nowMs);
      return;
    }
    const timestamp = Math.floor(time);
    try {
      port.emit(key, value, timestamp);
      this.#settle();
      this.#raise(port, timestamp - source.maxOutOfOrderMs);
    } catch (cause) {
      throw functionFailed(
        `the record of '${source.name}' with key ${show(key)} at ${time}`,
        cause,
      );
    }
  }

  /** Delivers a record that `node`, a node of another stage or a source, has produced. */
  push(node: GraphNode, key: string, value: unknown, timestamp: number): void {
    try {
      this.#ports[node.id]!.emit(key, value, timestamp);
      this.#settle();
    } catch (cause) {
      throw functionFailed(`the record with key ${show(key)} at ${timestamp}`, cause);
    }
  }

  /** Raises the watermark of a source or of a node of another stage. `Infinity` ends it. */
  advance(node: GraphNode, watermark: number): void {
    try {
      this.#raise(this.#ports[node.id]!, watermark);
    } catch (cause) {
      throw functionFailed(`the advance of the watermark to ${watermark}`, cause);
    }
  }

  /** The watermark of a node's output. */
  watermark(node: GraphNode): number {
    return this.#ports[node.id]!.watermark;
  }

  /** The state maps by name. */
  get maps(): ReadonlyMap<string, StateMap<unknown>> {
    return this.#maps;
  }

  /**
   * Returns the changes since the last call, input watermarks included. The values are live:
   * serialize them before the next record.
   */
  drain(): StateChange[] {
    const stored = this.#maps.get(WATERMARKS)!;
    for (const id of this.#entries) {
      // A string, because JSON has no Infinity.
      const watermark = String(this.#ports[id]!.watermark);
      if (watermark !== (stored.get(`${id}`) ?? '-Infinity')) stored.set(`${id}`, watermark);
    }
    const changes: StateChange[] = [];
    for (const [name, map] of this.#maps) map.drain(name, changes);
    return changes;
  }

  /** Applies a drained change to a new task. Call `restored` after the last one. */
  restore(map: string, key: string, value: unknown): void {
    const state = this.#maps.get(map);
    if (state === undefined) {
      throw new StreamsError(
        'STREAMS_PIPELINE_CHANGED',
        `the stored state '${map}' belongs to no operator: use the original pipeline or a new job name`,
      );
    }
    state.restore(key, value);
  }

  /** Rebuilds watermarks and timers from the restored state. */
  restored(): void {
    const stored = this.#maps.get(WATERMARKS)!;
    for (const id of this.#entries) {
      this.#ports[id]!.watermark = Number(stored.get(`${id}`) ?? -Infinity);
    }
    for (const { id, inputs } of this.#nodes) {
      if (inputs.length === 0) continue;
      const port = this.#ports[id]!;
      for (const [at, from] of inputs.entries()) port.inputWatermarks[at] = this.watermark(from);
      const least = Math.min(...port.inputWatermarks);
      port.operator!.restored?.(least);
      port.watermark = port.operator!.advance?.(least, port.inputWatermarks) ?? least;
    }
  }

  #raise(port: Port, watermark: number): void {
    if (!(watermark > port.watermark)) return;
    port.watermark = watermark;
    for (const { port: next, input } of port.consumers) {
      const inputs = next.inputWatermarks;
      inputs[input] = watermark;
      const least = inputs.length === 1 ? watermark : Math.min(...inputs);
      const output = next.operator!.advance?.(least, inputs) ?? least;
      // Held-back output must precede the watermark that would make it late.
      this.#settle();
      this.#raise(next, output);
    }
  }

  #settle(): void {
    const operators = this.#settling;
    for (let at = 0; at < operators.length; at += 1) operators[at]!.settle!();
  }
}

/** The unchecked event time of a record. Table rows need none, unless the table is versioned. */
export function eventTime(source: SourceSettings, value: unknown, timestamp: unknown): unknown {
  if (source.timestamp === undefined || (source.table && value === null)) {
    return timestamp ?? (source.table && !source.versioned ? 0 : undefined);
  }
  try {
    return synchronous('timestamp', source.timestamp(value));
  } catch (error) {
    // Reported as a missing timestamp, with this error as the cause.
    return error instanceof Error ? error : new Error(String(error));
  }
}

function fanOut(targets: readonly Emit[]): Emit {
  if (targets.length === 1) return targets[0]!;
  return (key, value, timestamp) => {
    for (const target of targets) target(key, value, timestamp);
  };
}

function invalidTimestamp(source: SourceSettings, reason: string, time: unknown): StreamsError {
  const problem =
    reason === 'future'
      ? `a timestamp more than maxFutureMs (${source.maxFutureMs}) ahead of the clock`
      : 'no timestamp in milliseconds';
  return new StreamsError(
    'STREAMS_INVALID_TIMESTAMP',
    `a record of '${source.name}' has ${problem}, got ${show(time)}: correct the source's timestamp function, or name a sink for such records in its option 'invalid'`,
    time instanceof Error ? { cause: time } : {},
  );
}

function functionFailed(during: string, cause: unknown): StreamsError {
  const reason = cause instanceof Error ? cause.message : show(cause);
  return new StreamsError(
    'STREAMS_FUNCTION_FAILED',
    `a pipeline function failed on ${during} (${reason}): correct the function so that it handles this input`,
    { cause },
  );
}
