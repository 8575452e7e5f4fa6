/**
 * The part of a worker that owns its stores. Tasks run in threads, which cannot share a store, so
 * they do all their I/O through the host.
 */
import { type Clock, sleep } from '@ds/clock';
import { orAborted } from '@ds/internal';
import type { Pool, Session } from './coordinator.ts';
import { type BatchObjects, objectReader } from './formats/objects.ts';
import type { Plans } from './plan.ts';
import type { Scratch } from './scratch.ts';
import type { ReadBlocks, Segment } from './segments.ts';
import { failureOf, type Outcome, runTask, type Task, type TaskIo } from './task.ts';

/** Runs tasks: in threads, or in the calling thread. */
export interface Executor {
  readonly slots: number;
  run(task: Task, io: TaskIo, signal: AbortSignal): Promise<Outcome>;
  close(): Promise<void>;
}

export interface HostOptions {
  readonly objects: BatchObjects;
  readonly scratch: Scratch;
  readonly executor: Executor;
  readonly clock: Clock;
}

/** A task in the calling thread lets timers and sockets run about this often. */
const YIELD_MS = 50;

export function inlineExecutor(plans: Plans): Executor {
  return { slots: 1, run: (task, io) => runTask(plans, task, io), close: async () => {} };
}

export class Host {
  readonly slots: number;
  readonly #options: HostOptions;
  #yieldedMs = 0;

  constructor(options: HostOptions) {
    this.slots = options.executor.slots;
    this.#options = options;
  }

  /**
   * Never rejects. After `signal` aborts, the task writes no more blocks.
   * @param fetch reads the blocks of other sessions
   */
  run(
    task: Task,
    signal: AbortSignal,
    onRows: (rowsRead: number) => void,
    fetch: ReadBlocks,
  ): Promise<Outcome> {
    const { objects, scratch, executor, clock } = this.#options;
    const readObject = objectReader(objects);
    const guarded =
      <Args extends unknown[], Result>(call: (...args: Args) => Result | Promise<Result>) =>
      async (...args: Args): Promise<Result> => {
        if (clock.monotonic() - this.#yieldedMs > YIELD_MS) {
          await sleep(clock, 0);
          this.#yieldedMs = clock.monotonic();
        }
        signal.throwIfAborted();
        return call(...args);
      };
    const io: TaskIo = {
      readObject: guarded(readObject),
      readBlocks: guarded((segment: Segment) =>
        segment.worker === task.worker ? this.read(segment) : fetch(segment),
      ),
      writeBlocks: guarded((first: number, blocks: Uint8Array[]) =>
        scratch.put(task.session, task.attempt, first, blocks),
      ),
      progress: guarded(onRows),
    };
    return orAborted(executor.run(task, io, signal), signal).catch(failureOf);
  }

  /**
   * Reads the blocks of a task's output. If any block is missing or unreadable, returns none. The
   * reader then reports the output as lost, so that the task that wrote it runs again.
   */
  read({ session, attempt, first, count }: Segment): Uint8Array[] {
    try {
      const blocks = Array.from({ length: count }, (_, at) =>
        this.#options.scratch.get(session, attempt, first + at),
      );
      return blocks.every((block) => block !== undefined) ? blocks : [];
    } catch {
      return [];
    }
  }

  drop(session: string): Promise<void> {
    return this.#options.scratch.drop(session);
  }

  close(): Promise<void> {
    return this.#options.executor.close();
  }
}

export function newSessionId(random: () => number): string {
  return Math.floor(random() * 2 ** 52).toString(36);
}

/** This process as the only worker. Closing the pool closes the host. */
export function localPool(host: Host, id: string): Pool {
  const stop = new AbortController();
  const session: Session = {
    worker: 'local',
    id,
    slots: host.slots,
    run: (task, onRows) => host.run(task, stop.signal, onRows, async () => []),
    read: async (segment) => host.read(segment),
  };
  return {
    start: (listener) => listener.join([session]),
    async close() {
      stop.abort(new Error('the run has ended'));
      await Promise.all([host.close(), host.drop(id)]);
    },
  };
}
