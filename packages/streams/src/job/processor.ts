/**
 * The pure core of a task: merges its input partitions, runs the operators, and buffers the effects
 * until the next commit.
 *
 * Every item has a logical time, the greatest event time its source partition had seen. Inputs are
 * merged by (logical time, input index), and watermarks and idleness travel as items. The results
 * therefore do not depend on batch boundaries, restarts or the speed of other tasks. The merge
 * passes over an input only if it is drained: nothing upstream of it is unprocessed.
 */
import { jsonText, show } from '@ds/internal';
import type { Emit, GraphNode } from '../graph.ts';
import { eventTime, Task } from '../task.ts';
import { checkInput } from '../test-driver.ts';
import { type Commit, type Cursor, type Item, MAX_TIME, MIN_TIME } from './format.ts';
import { type Edge, isTimeless, partitionOf, type Stage } from './plan.ts';
import type { SinkMessage, SourceMessage } from './ports.ts';
import { Prefetch } from './prefetch.ts';

/** An item and the cursor after it. */
export interface Located {
  readonly item: Item;
  readonly offset: number;
  readonly skip: number;
}

export interface Inlet {
  readonly node: GraphNode;
  /** The partition of the source or of the upstream stage. */
  readonly partition: number;
  readonly timeless: boolean;
  readonly cursor: Cursor;
  readonly buffer: Prefetch<Located | SourceMessage>;
}

interface Outlet {
  readonly edge: Edge;
  /** Uncommitted items as JSON, per downstream partition. */
  readonly items: string[][];
  watermark: number;
}

/** A batch ends after this many items, or when its repartitioned items reach this length. */
interface Limits {
  readonly items: number;
  readonly length: number;
}

const START: Cursor = {
  offset: 0,
  skip: 0,
  time: MIN_TIME,
  watermark: MIN_TIME,
  idle: false,
  drained: false,
};

export function inputsOf(stage: Stage, partition: number): Pick<Inlet, 'node' | 'partition'>[] {
  if (stage.source) return [{ node: stage.source, partition }];
  return stage.inputs.flatMap(({ node, from }) =>
    Array.from({ length: from.partitions }, (_, index) => ({ node, partition: index })),
  );
}

export class Processor {
  readonly task: Task;
  readonly inlets: readonly Inlet[];
  readonly outlets: readonly Outlet[];
  /** Uncommitted messages per sink. */
  readonly outputs: Map<string, SinkMessage[]> = new Map();
  time: number;
  drained: boolean;
  readonly #stage: Stage;
  #idle: boolean;
  #length = 0;

  constructor(stage: Stage, partition: number, commit: Commit | undefined) {
    this.#stage = stage;
    this.time = commit?.time ?? MIN_TIME;
    this.drained = commit?.drained ?? false;
    this.inlets = inputsOf(stage, partition).map((input, index) => ({
      ...input,
      timeless: isTimeless(input.node),
      cursor: { ...(commit?.cursors[index] ?? START) },
      buffer: new Prefetch(),
    }));
    this.outlets = stage.outputs.map((edge) => {
      const items = Array.from({ length: edge.to.partitions }, (): string[] => []);
      return { edge, items, watermark: -Infinity };
    });
    this.#idle = this.#isIdle();
    this.task = new Task({
      nodes: stage.nodes,
      sink: (name) => this.#sink(name),
      forward: (node) => this.#forward(node),
    });
  }

  /** Call after the task's state has been restored. */
  restored(): void {
    this.task.restored();
    for (const outlet of this.outlets) outlet.watermark = this.task.watermark(outlet.edge.node);
  }

  /** Consumes one batch. Returns whether there is anything to commit. */
  step(limits: Limits, nowMs: number, bounded: boolean): boolean {
    this.#length = 0;
    let count = 0;
    const consume = this.#stage.source ? () => this.#ingest(nowMs) : () => this.#merge();
    while (count < limits.items && this.#length < limits.length && consume()) count += 1;
    const drained = this.inlets.every((inlet) => this.isDrained(inlet));
    if (drained && bounded) this.#endSource();
    const ended = this.inlets.every(({ cursor }) => cursor.time === MAX_TIME);
    if (count === 0 && !ended && (this.drained || !drained)) return false;
    if (ended) this.time = MAX_TIME;
    this.drained = drained || ended;
    this.#broadcast(['bound', this.time, this.drained]);
    return true;
  }

  /** Marks the source partition as idle. There is then something to commit. */
  becomeIdle(): void {
    this.inlets[0]!.cursor.idle = true;
    this.#announce();
    this.#broadcast(['bound', this.time, this.drained]);
  }

  isDrained({ buffer, cursor }: Inlet): boolean {
    const isEmpty = buffer.caughtUp && buffer.peek() === undefined;
    return isEmpty && (this.#stage.source !== undefined || cursor.drained);
  }

  /** The watermark that the inputs allow for `node`, by the rules in docs/jobs.md. */
  watermarkOf(node: GraphNode): number {
    const own = this.inlets.filter((inlet) => inlet.node === node);
    if (own.every(({ cursor }) => cursor.watermark === MAX_TIME)) return Infinity;
    const pool = own.some(isActive)
      ? own
      : this.inlets.filter((it) => it.node === node || !it.timeless);
    const active = pool.filter(isActive).map(({ cursor }) => cursor.watermark);
    const finite = pool.map(({ cursor }) => cursor.watermark).filter((time) => time < MAX_TIME);
    const watermark = active.length > 0 ? Math.min(...active) : Math.max(...finite);
    return watermark === MIN_TIME ? -Infinity : watermark;
  }

  #ingest(nowMs: number): boolean {
    const { node, cursor, buffer, timeless } = this.inlets[0]!;
    const message = buffer.peek() as SourceMessage | undefined;
    if (message === undefined) return false;
    const { key, value, timestamp } = checkInput(message);
    const source = node.source!;
    if (!Number.isSafeInteger(message.offset) || message.offset <= cursor.offset) {
      throw new TypeError(
        `the offsets of source '${source.name}' must be increasing positive integers, got ${show(message.offset)} after ${cursor.offset}`,
      );
    }
    const time = eventTime(source, value, timestamp);
    if (!timeless && typeof time === 'number' && time <= nowMs + source.maxFutureMs) {
      // On equal timestamps a row precedes the events that read it.
      this.time = Math.max(this.time, Math.floor(time) - (source.table ? 0.5 : 0));
    }
    if (cursor.idle) {
      cursor.idle = false;
      this.#announce();
    }
    this.task.ingestAt(node, key ?? '', value, time, nowMs);
    cursor.offset = message.offset;
    buffer.shift();
    this.#announce();
    return true;
  }

  #endSource(): void {
    const { node, cursor } = this.inlets[0]!;
    this.task.advance(node, Infinity);
    this.#announce();
    cursor.time = MAX_TIME;
  }

  #merge(): boolean {
    const inlet = this.#next();
    if (inlet === undefined) return false;
    const { node, cursor, buffer } = inlet;
    const { item, offset, skip } = buffer.peek() as Located;
    buffer.shift();
    cursor.offset = offset;
    cursor.skip = skip;
    cursor.time = item[1];
    cursor.drained = item[0] === 'bound' && item[2];
    if (item[0] === 'bound') return true;
    this.time = Math.max(this.time, item[1]);
    if (item[0] === 'record') this.task.push(node, item[2], item[3], item[4]);
    else {
      if (item[0] === 'idle') cursor.idle = item[2];
      else cursor.watermark = item[2];
      for (const edge of this.#stage.inputs)
        this.task.advance(edge.node, this.watermarkOf(edge.node));
    }
    this.#announce();
    return true;
  }

  /** The input with the earliest item, unless an input that is still empty could precede it. */
  #next(): Inlet | undefined {
    let next: Inlet | undefined;
    let earliest = Infinity;
    for (const inlet of this.inlets) {
      const head = inlet.buffer.peek() as Located | undefined;
      // Bounds depend on batch boundaries, so they take no part in the order.
      if (head?.item[0] === 'bound') return inlet;
      const time = head ? head.item[1] : inlet.cursor.time;
      if (time >= earliest || (!head && this.isDrained(inlet))) continue;
      earliest = time;
      next = head && inlet;
    }
    return next;
  }

  /** Sends changed watermarks and idleness to every downstream task. */
  #announce(): void {
    for (const outlet of this.outlets) {
      const watermark = this.task.watermark(outlet.edge.node);
      if (watermark <= outlet.watermark) continue;
      outlet.watermark = watermark;
      this.#broadcast(['watermark', this.time, Math.min(watermark, MAX_TIME)], [outlet]);
    }
    if (this.#idle === this.#isIdle()) return;
    this.#idle = !this.#idle;
    this.#broadcast(['idle', this.time, this.#idle]);
  }

  #isIdle(): boolean {
    const { inlets } = this;
    return (
      inlets.some(({ cursor }) => cursor.idle) && inlets.every((it) => it.timeless || !isActive(it))
    );
  }

  #broadcast(item: Item, outlets = this.outlets): void {
    const text = JSON.stringify(item);
    for (const { items } of outlets) {
      for (const list of items) list.push(text);
      this.#length += text.length * items.length;
    }
  }

  #forward(node: GraphNode): Emit | undefined {
    const outlets = this.outlets.filter(({ edge }) => edge.node === node);
    if (outlets.length === 0) return undefined;
    return (key, value, timestamp) => {
      const json = jsonText('a repartitioned value', value);
      const text = `["record",${this.time},${JSON.stringify(key)},${json},${timestamp}]`;
      for (const { items } of outlets) items[partitionOf(key, items.length)]!.push(text);
      this.#length += text.length * outlets.length;
    };
  }

  #sink(name: string): Emit {
    const messages = this.outputs.get(name) ?? [];
    this.outputs.set(name, messages);
    return (key, value, timestamp) => {
      messages.push(key === '' ? { value, timestamp } : { key, value, timestamp });
    };
  }
}

function isActive({ cursor }: Inlet): boolean {
  return !cursor.idle && cursor.watermark < MAX_TIME;
}
