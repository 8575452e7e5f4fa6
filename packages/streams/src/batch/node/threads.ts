/**
 * Runs tasks in worker threads, which start on demand and import the job file themselves. A thread
 * runs one task at a time, and asks this side for all I/O. It is terminated to cancel its task.
 */
import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import { offAbort, onAbort } from '@ds/internal';
import { StreamsError } from '../../errors.ts';
import type { Executor } from '../host.ts';
import { failureOf, type Outcome, type Task, type TaskFailure, type TaskIo } from '../task.ts';

export type ToThread =
  | { readonly task: Task }
  | { readonly id: number; readonly value?: unknown; readonly failure?: TaskFailure };

export type FromThread =
  | { readonly outcome: Outcome }
  | { readonly id: number; readonly method: keyof TaskIo; readonly args: unknown[] };

export class ThreadPool implements Executor {
  readonly slots: number;
  readonly #jobUrl: string;
  readonly #threads = new Set<Worker>();
  readonly #idle = new Set<Worker>();
  /** Tasks that wait for a slot, because several runs share this worker. */
  readonly #waiting: (() => void)[] = [];
  #busy = 0;

  constructor(jobUrl: string, slots: number = availableParallelism()) {
    this.#jobUrl = jobUrl;
    this.slots = slots;
  }

  async run(task: Task, io: TaskIo, signal: AbortSignal): Promise<Outcome> {
    if (this.#busy < this.slots) this.#busy += 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      signal.throwIfAborted();
      const [thread = this.#start()] = this.#idle;
      this.#idle.delete(thread);
      const outcome = await runInThread(thread, task, io, signal);
      if (!signal.aborted) this.#idle.add(thread);
      return outcome;
    } finally {
      // The slot passes directly to the next task.
      const next = this.#waiting.shift();
      if (next === undefined) this.#busy -= 1;
      next?.();
    }
  }

  async close(): Promise<void> {
    await Promise.all([...this.#threads].map((thread) => thread.terminate()));
  }

  #start(): Worker {
    const program = new URL('./batch-worker.js', import.meta.url);
    // Start the thread from a script that imports the program. A thread inherits the flags of this
    // process, and if those include --input-type, Node refuses to start it from a file.
    const script = `import(${JSON.stringify(program.href)})`;
    const thread = new Worker(script, { eval: true, workerData: this.#jobUrl });
    const forget = (): void => {
      this.#threads.delete(thread);
      this.#idle.delete(thread);
    };
    this.#threads.add(thread);
    return thread.on('error', forget).on('exit', forget);
  }
}

/** Rejects if the thread ends. */
function runInThread(
  thread: Worker,
  task: Task,
  io: TaskIo,
  signal: AbortSignal,
): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    const send = (message: ToThread, transfer: ArrayBuffer[] = []): void =>
      thread.postMessage(message, transfer);
    const onMessage = (message: FromThread): void => {
      if ('outcome' in message) {
        settle(() => resolve(message.outcome));
        return;
      }
      const { id, method, args } = message;
      (io[method] as (...args: unknown[]) => Promise<unknown>)(...args).then(
        (value) =>
          send({ id, value }, value instanceof Uint8Array ? [value.buffer as ArrayBuffer] : []),
        (error: unknown) => send({ id, failure: failureOf(error) }),
      );
    };
    const onError = (error: Error): void => settle(() => reject(explained(error)));
    const onExit = (code: number): void =>
      onError(new Error(`its thread exited with code ${code}`));
    const abort = (): void => void thread.terminate();
    const settle = (finish: () => void): void => {
      thread.off('message', onMessage).off('error', onError).off('exit', onExit);
      offAbort(signal, abort);
      finish();
    };
    thread.on('message', onMessage).on('error', onError).on('exit', onExit);
    onAbort(signal, abort);
    send({ task });
  });
}

function explained(cause: Error): Error {
  if ((cause as { code?: string } | null)?.code !== 'ERR_WORKER_OUT_OF_MEMORY') return cause;
  const message = 'a task ran out of heap: lower memoryBytes, or raise --max-old-space-size';
  return new StreamsError('STREAMS_TOO_LARGE', message, { cause });
}
