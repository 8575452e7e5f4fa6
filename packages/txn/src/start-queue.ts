/**
 * Starts transactions one after another, unless one waits for something other than `tx`.
 *
 * Clients that wake from one sync would otherwise interleave at every `await` and conflict, though
 * none of them waits for anything. The queue only affects performance: a transaction that makes no
 * call for a few microtasks loses its turn and continues concurrently with the next.
 */
import { bindContext } from '@ds/internal';
import { RESOLVED } from './execution.ts';

export interface Task {
  /** Runs in the task's turn. */
  start(): void;
  /** Changes while the task is working; negative when its turn is over. */
  readonly progress: number;
}

/** Microtasks without progress that end a turn. Returning from an async helper takes up to 3. */
const MAX_IDLE_TURNS = 12;

export class StartQueue {
  /** Each starts one task, in the async context of its caller and not in that of the polling loop. */
  #waiting: (() => void)[] = [];
  /** The tasks before `#waiting`, in reverse order. */
  #next: (() => void)[] = [];
  #current: Task | undefined;
  #progress = 0;
  #idle = 0;
  #isPolling = false;

  /** Starts `task` synchronously if no other has or awaits a turn. */
  add(task: Task): void {
    if (!this.#isPolling && (this.#current === undefined || this.#current.progress < 0)) {
      this.#start(task);
      return;
    }
    this.#waiting.push(bindContext(() => this.#start(task)));
    if (this.#isPolling) return;
    this.#isPolling = true;
    this.#idle = 0;
    void RESOLVED.then(this.#poll);
  }

  #start(task: Task): void {
    this.#current = task;
    this.#idle = 0;
    task.start();
  }

  readonly #poll = (): void => {
    const progress = this.#current!.progress;
    this.#idle = progress === this.#progress ? this.#idle + 1 : 0;
    this.#progress = progress;
    while (this.#idle >= MAX_IDLE_TURNS || this.#current!.progress < 0) {
      if (this.#next.length === 0) {
        [this.#next, this.#waiting] = [this.#waiting.reverse(), this.#next];
      }
      const start = this.#next.pop();
      if (start === undefined) {
        this.#isPolling = false;
        this.#current = undefined;
        return;
      }
      start();
    }
    void RESOLVED.then(this.#poll);
  };
}
