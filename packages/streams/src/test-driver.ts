/** Runs a pipeline synchronously, one record at a time, without a journal or timers. */
import { type Clock, systemClock } from '@ds/clock';
import {
  anything,
  argument,
  assertArgument,
  checkOptions,
  number,
  object,
  oneOf,
  show,
} from '@ds/internal';
import { StreamsError } from './errors.ts';
import { type Emit, type GraphNode, sinksOf } from './graph.ts';
import type { Pipeline, Untyped } from './pipeline.ts';
import { Task } from './task.ts';

/** A record for a source. */
export interface Input<V = unknown> {
  /**
   * The record's key.
   * @default ''
   */
  readonly key?: string | null | undefined;
  /** The record's JSON data. */
  readonly value: V;
  /** The event time, if the source has no `timestamp` function. */
  readonly timestamp?: number | undefined;
}

/** A record that reached a sink. */
export interface Output<V = Untyped> {
  /** The record's key, or `''` if it has none. */
  readonly key: string;
  /** The record's JSON data. */
  readonly value: V;
  /** The record's event time, in ms since the Unix epoch. */
  readonly timestamp: number;
}

/** The options of {@link runBatch} and `new TestDriver`. */
export interface RunOptions {
  /** Read only to check `maxFutureMs`. @default systemClock */
  readonly clock?: Pick<Clock, 'now'> | undefined;
}

/** A whole pipeline in one task, with its outputs collected in arrays. */
export interface LocalRun {
  readonly task: Task;
  readonly sources: ReadonlyMap<string, GraphNode>;
  readonly outputs: ReadonlyMap<string, Output[]>;
  readonly clock: Pick<Clock, 'now'>;
}

export function localRun(
  who: string,
  pipeline: Pipeline,
  options: RunOptions | undefined,
): LocalRun {
  const { nodes } = argument(
    `${who}: pipeline`,
    pipeline,
    object<Pipeline>('a Pipeline', 'fingerprint'),
  );
  const { clock = systemClock } = checkOptions(who, options, {
    clock: object<Clock>('a clock', 'now'),
  });
  const outputs = new Map<string, Output[]>([...sinksOf(nodes), 'late'].map((name) => [name, []]));
  const sink = (name: string): Emit => {
    const list = outputs.get(name)!;
    return (key, value, timestamp) => {
      list.push({ key, value, timestamp });
    };
  };
  const task = new Task({ nodes: [...nodes], sink, dropped: () => sink('late'), tracked: false });
  const sources = new Map(nodes.flatMap((node) => (node.source ? [[node.source.name, node]] : [])));
  return { task, sources, outputs, clock };
}

export function checkInput(record: Input): Input {
  if (record?.value === undefined || typeof (record.key ?? '') !== 'string') {
    throw new TypeError(
      `a record must be { key?: string, value, timestamp? }, got ${show(record)} with key ${show(record?.key)} and value ${show(record?.value)}; wrap plain data as { value }`,
    );
  }
  return record;
}

/**
 * Runs a pipeline synchronously, record by record, with watermarks under the test's control.
 *
 * @example
 * ```ts
 * const driver = new TestDriver(pipeline);
 * driver.feed('clicks', { value: { page: '/', at: 1_000 } });
 * driver.advanceTo(60_000);
 * driver.output('views');
 * ```
 */
export class TestDriver {
  readonly #run: LocalRun;
  #hasEnded = false;
  #failure: StreamsError | undefined;

  constructor(pipeline: Pipeline, options?: RunOptions) {
    this.#run = localRun('TestDriver', pipeline, options);
  }

  /** Processes one record completely, including the windows that it closes. */
  feed(source: string, record: Input): void {
    const { task, sources, clock } = this.#run;
    argument('feed: source', source, oneOf(...sources.keys()));
    checkOptions<Partial<Input>>('feed', checkInput(record), {
      key: anything,
      value: anything,
      timestamp: anything,
    });
    if (this.#hasEnded) {
      throw new StreamsError('STREAMS_CLOSED', 'the input has ended: create a new TestDriver');
    }
    this.#step(() =>
      task.ingest(
        sources.get(source)!,
        record.key ?? '',
        record.value,
        record.timestamp,
        clock.now(),
      ),
    );
  }

  /** Raises the watermark of every source to `watermarkMs`. A watermark never falls. */
  advanceTo(watermarkMs: number): void {
    argument('advanceTo: watermarkMs', watermarkMs, number(-8.64e15, 8.64e15));
    this.#advance(watermarkMs);
  }

  /** Ends the input, which closes every window. */
  end(): void {
    this.#hasEnded = true;
    this.#advance(Infinity);
  }

  /** Everything that the sink has received. Late records without a sink are under `'late'`. */
  output<V = Untyped>(sink: string): Output<V>[] {
    const { outputs } = this.#run;
    const list = outputs.get(sink);
    assertArgument(
      list,
      `output: there is no sink ${show(sink)}; the sinks are ${[...outputs.keys()].join(', ')}`,
    );
    return [...list];
  }

  #advance(watermark: number): void {
    const { sources, task } = this.#run;
    for (const node of sources.values()) this.#step(() => task.advance(node, watermark));
  }

  /**
   * Runs one action of the driver. Once a user's function has thrown, every later action throws the
   * same error, because the failed record may have changed only part of the state.
   */
  #step(action: () => void): void {
    if (this.#failure) throw this.#failure;
    try {
      action();
    } catch (error) {
      if (error instanceof StreamsError && error.code === 'STREAMS_FUNCTION_FAILED')
        this.#failure = error;
      throw error;
    }
  }
}
