/**
 * Runs a graph, or one stage of it, for one partition: records and watermarks in, outputs and
 * state changes out. It reads no clock and does no I/O.
 *
 * A task that threw STREAMS_FUNCTION_FAILED may hold half of a record's effects: discard it.
 */
import { checkJson, show } from '@ds/internal';
import { synchronous } from './aggregator.ts';
import { StreamsError } from './errors.ts';
import type {
  Emit,
  GraphNode,
  Operator,
  OperatorContext,
  Reject,
  SourceSettings,
} from './graph.ts';
import { operatorAddress, storedAddress, WATERMARKS } from './key-watermarks.ts';
import { type StateChange, StateMap } from './state.ts';
import { type Budget, Timers } from './timers.ts';

/** The range of `Date`, which leaves room for window arithmetic in safe integers. */
const MAX_TIMESTAMP = 8.64e15;

export interface TaskOptions {
  /** The nodes to run, in topological order. */
  readonly nodes: readonly GraphNode[];
  /** Called once per use of a sink, while the task is constructed. */
  readonly sink: (name: string) => Emit;
  /** Called once per node. Returns a receiver of its output if another stage consumes it. */
  readonly forward?: (node: GraphNode) => Emit | undefined;
  /** Receives the late records of an operator that has no sink for them. */
  readonly dropped?: (node: GraphNode) => Emit;
  /** Returns the receiver of the records on which a node fails. Without it, a failure throws. */
  readonly reject?: ((node: GraphNode) => Reject) | undefined;
  /** The number under which a node's state and watermark are stored. @default its index */
  readonly idOf?: (node: GraphNode) => number;
  /** Whether to record state changes for `drain`. @default true */
  readonly tracked?: boolean;
}

/** Reads the entries that a task has evicted. */
export interface EvictedState {
  get(map: string, key: string): unknown;
  getDerived(map: string, key: string): unknown;
}

/**
 * The output of one node of the graph. A node that runs in another stage has a port here too, but
 * no operator.
 */
interface Port {
  watermark: number;
  readonly emit: Emit;
  readonly operator: Operator | undefined;
  /** The ids of the node's inputs, and their watermarks as the operator last saw them. */
  readonly inputs: readonly number[];
  readonly inputWatermarks: number[];
}

/** Carries a store's error through the operators, where it must not count as a function's. */
class StoreFailure extends Error {}

export class Task {
  /** Late records since construction. */
  lateRecords = 0;
  readonly #ports: Port[] = [];
  /** The ports that have inputs, in topological order. */
  readonly #downstream: Port[];
  /** Sources, and upstream nodes in other stages, by the key of their stored watermark. */
  readonly #entries: Map<string, Port>;
  readonly #settling: Operator[];
  readonly #maps = new Map<string, StateMap<unknown>>();
  readonly #derived = new Map<string, StateMap<unknown>>();
  readonly #timers: Timers[] = [];
  /** By state map. Emptied when the restore has ended. */
  readonly #reindexers = new Map<string, (key: string, value: never) => void>();
  readonly #budget: Budget = { remaining: Infinity, isExceeded: false };
  /** The port whose timers ran out of budget. */
  #paused: Port | undefined;

  constructor(options: TaskOptions) {
    const { nodes, sink, forward, dropped, reject, tracked = true } = options;
    const { idOf = (node: GraphNode) => node.id } = options;
    this.#maps.set(WATERMARKS, new StateMap(tracked));
    const lateAt = (node: GraphNode, name: string | undefined): Emit => {
      const emit = name === undefined ? dropped?.(node) : sink(name);
      return (key, value, timestamp) => {
        this.lateRecords += 1;
        emit?.(key, value, timestamp);
      };
    };
    const upstream = new Set(nodes.flatMap((node) => node.inputs));
    const external = [...upstream].filter((node) => !nodes.includes(node));
    const guard = (node: GraphNode, target: Emit): Emit =>
      reject ? guarded(target, reject(node), node.kind === 'join') : target;
    // Consumers are created first, so that operators call each other directly.
    for (const node of [...external, ...nodes].reverse()) {
      const targets = nodes.flatMap((consumer) =>
        consumer.inputs.flatMap((from, input) =>
          from === node
            ? [guard(consumer, this.#ports[consumer.id]!.operator!.inputs[input]!)]
            : [],
        ),
      );
      const isOwn = !external.includes(node);
      const forwarded = isOwn ? forward?.(node) : undefined;
      const emit = fanOut(forwarded ? [...targets, guard(node, forwarded)] : targets);
      const late = (name: string | undefined): Emit => lateAt(node, name);
      const context = { emit, sink, late, reject: reject?.(node) };
      this.#ports[node.id] = {
        watermark: -Infinity,
        emit,
        operator: isOwn
          ? node.create({ ...context, ...this.#stateOf(idOf(node), tracked) })
          : undefined,
        inputs: node.inputs.map(({ id }) => id),
        inputWatermarks: node.inputs.map(() => -Infinity),
      };
    }
    const entries = [...external, ...nodes.filter((node) => node.source)];
    this.#entries = new Map(entries.map((node) => [`${idOf(node)}`, this.#ports[node.id]!]));
    this.#downstream = nodes.filter((node) => !node.source).map(({ id }) => this.#ports[id]!);
    this.#settling = this.#downstream.map((port) => port.operator!).filter((each) => each.settle);
  }

  #stateOf(id: number, tracked: boolean): Pick<OperatorContext, 'state' | 'index' | 'timers'> {
    const index = <V>(name: string): StateMap<V> => {
      const map = new StateMap<V>(false);
      this.#derived.set(`${id}/${name}`, map);
      return map;
    };
    return {
      index,
      state: <V>(name: string, reindex?: (key: string, value: V) => void) => {
        const map = new StateMap<V>(tracked);
        this.#maps.set(`${id}/${name}`, map);
        if (reindex) this.#reindexers.set(`${id}/${name}`, reindex);
        return map;
      },
      timers: (name) => {
        this.#timers.push(new Timers(this.#budget, index(name)));
        return this.#timers.at(-1)!;
      },
    };
  }

  /**
   * Processes a record of a source: assigns its event time, pushes it, and advances the watermark.
   * @param nowMs the time against which `maxFutureMs` is checked
   * @throws {StreamsError} STREAMS_INVALID_TIMESTAMP, which leaves the task unchanged
   */
  ingest(node: GraphNode, key: string, value: unknown, timestamp: unknown, nowMs: number): void {
    this.ingestAt(node, key, value, eventTime(node.source!, value, timestamp), nowMs);
  }

  /**
   * Like `ingest`, given the result of {@link eventTime}.
   * @param latestMs the greatest event time that the watermark may take from this record
   */
  ingestAt(
    node: GraphNode,
    key: string,
    value: unknown,
    time: unknown,
    nowMs: number,
    latestMs: number = Infinity,
  ): void {
    const source = node.source!;
    const port = this.#ports[node.id]!;
    if (!isTimestamp(time) || time > nowMs + source.maxFutureMs) {
      const reason = isTimestamp(time) ? 'future' : 'missing';
      if (source.invalid === undefined) throw invalidTimestamp(source, reason, time);
      port.operator!.inputs[0]!(key, { reason, value }, nowMs);
      return;
    }
    const timestamp = Math.floor(time);
    try {
      port.emit(key, value, timestamp);
      this.#settle();
      const watermark = Math.min(timestamp, latestMs) - source.maxOutOfOrderMs;
      if (watermark <= port.watermark) return;
      port.watermark = watermark;
      this.#propagate();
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
    this.advanceAll([node], () => watermark);
  }

  /** Raises several such watermarks in one step. Returns whether any rose. */
  advanceAll(nodes: readonly GraphNode[], watermarkOf: (node: GraphNode) => number): boolean {
    let risen: number | undefined;
    for (const node of nodes) {
      const [port, watermark] = [this.#ports[node.id]!, watermarkOf(node)];
      if (!(watermark > port.watermark)) continue;
      port.watermark = watermark;
      risen = watermark;
    }
    if (risen === undefined) return false;
    try {
      this.#propagate();
      return true;
    } catch (cause) {
      throw functionFailed(`the advance of the watermark to ${risen}`, cause);
    }
  }

  /** Whether due timers wait for `allowTimers`. The task must get no input meanwhile. */
  get isPaused(): boolean {
    return this.#paused !== undefined;
  }

  /** Lets `count` more timers fire, starting with those that are due. Without it, all fire. */
  allowTimers(count: number): void {
    this.#budget.remaining = count;
    this.#budget.isExceeded = false;
    try {
      if (this.#paused) this.#propagate();
    } catch (cause) {
      throw functionFailed('the advance of the watermark', cause);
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

  /** The numbers of committed entries, and of derived entries and timers, in memory. */
  resident(): { entries: number; derived: number } {
    const sum = (all: Iterable<{ size: number }>) => [...all].reduce((n, it) => n + it.size, 0);
    const derived = sum(this.#derived.values()) + sum(this.#timers);
    return { entries: sum(this.#maps.values()), derived };
  }

  /**
   * Returns the changes since the last call, input watermarks included. The values are live:
   * serialize them before the next record.
   */
  drain(): StateChange[] {
    const stored = this.#maps.get(WATERMARKS)!;
    for (const [id, port] of this.#entries) {
      // A string, because JSON has no Infinity.
      const watermark = String(port.watermark);
      if (watermark !== (stored.get(id) ?? '-Infinity')) stored.set(id, watermark);
    }
    const changes: StateChange[] = [];
    for (const [name, map] of this.#maps) map.drain(name, changes);
    for (const change of changes) [change[0], change[1]] = storedAddress(change[0], change[1]);
    return changes;
  }

  /**
   * Removes the task's state from memory, and returns the changes to its derived maps, such as
   * indexes and timers. Before the next input, the caller must write these changes to `store`,
   * together with all changes that `drain` has returned.
   */
  evict(store: EvictedState): StateChange[] {
    this.#reindex();
    const loader = (method: keyof EvictedState, name: string) => (key: string) => {
      try {
        return store[method](...storedAddress(name, key));
      } catch (cause) {
        throw new StoreFailure('the state store failed', { cause });
      }
    };
    for (const { operator } of this.#downstream) operator!.evict?.();
    for (const timers of this.#timers) timers.evict();
    for (const [name, map] of this.#maps) if (name !== WATERMARKS) map.evict(loader('get', name));
    const changes: StateChange[] = [];
    for (const [name, map] of this.#derived) {
      for (const [key, value] of map.entries()) changes.push([name, key, value]);
      map.evict(loader('getDerived', name));
    }
    return changes;
  }

  /** Applies a drained change to a new task. Call `restored` after the last one. */
  restore(storedMap: string, storedKey: string, value: unknown): void {
    const [map, key] = operatorAddress(storedMap, storedKey);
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
    this.#reindex();
    this.#reindexers.clear();
    const stored = this.#maps.get(WATERMARKS)!;
    for (const [id, port] of this.#entries) port.watermark = Number(stored.get(id) ?? -Infinity);
    this.#propagate();
  }

  #reindex(): void {
    for (const [name, reindex] of this.#reindexers) {
      for (const [key, value] of this.#maps.get(name)!.entries()) reindex(key, value as never);
    }
  }

  /**
   * Passes watermarks that have advanced through the operators, upstream ones first. Only a limited
   * number of timers may fire per call. When an operator reaches that limit, this method stops, and
   * the next call resumes at that operator, so that pausing does not change the order of results.
   */
  #propagate(): void {
    const ports = this.#ports;
    for (const port of this.#downstream) {
      const { inputs, inputWatermarks } = port;
      let isDue = port === this.#paused;
      let least = Infinity;
      for (let at = 0; at < inputs.length; at += 1) {
        const { watermark } = ports[inputs[at]!]!;
        isDue ||= watermark > inputWatermarks[at]!;
        inputWatermarks[at] = watermark;
        least = Math.min(least, watermark);
      }
      if (!isDue) continue;
      const output = port.operator!.advance?.(least, inputWatermarks) ?? least;
      // Held-back output must precede the watermark that would make it late.
      this.#settle();
      this.#paused = this.#budget.isExceeded ? port : undefined;
      if (this.#paused) return;
      if (output > port.watermark) port.watermark = output;
    }
  }

  #settle(): void {
    const operators = this.#settling;
    for (let at = 0; at < operators.length; at += 1) operators[at]!.settle!();
  }
}

export function isTimestamp(time: unknown): time is number {
  return typeof time === 'number' && Math.abs(time) <= MAX_TIMESTAMP;
}

/**
 * Wraps an operator's input, so that a record on which it throws goes to `reject`. Downstream
 * operators are wrapped too, so an exception that arrives here always comes from `target` itself.
 * @param storesValues whether the operator keeps values in its state as they are
 */
function guarded(target: Emit, reject: Reject, storesValues: boolean): Emit {
  return (key, value, timestamp) => {
    try {
      if (storesValues) checkJson('a joined value', value);
      target(key, value, timestamp);
    } catch (cause) {
      if (cause instanceof StoreFailure) throw cause;
      reject(key, value, timestamp, cause);
    }
  };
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

function functionFailed(during: string, cause: unknown): unknown {
  if (cause instanceof StoreFailure) return cause.cause;
  const reason = cause instanceof Error ? cause.message : show(cause);
  return new StreamsError(
    'STREAMS_FUNCTION_FAILED',
    `a pipeline function failed on ${during} (${reason}): correct the function so that it handles this input`,
    { cause },
  );
}
