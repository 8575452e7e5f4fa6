/**
 * Simulated external services. They survive crashes, deduplicate by idempotency key, lose
 * responses, and log every call.
 */
import type { Clock } from '@ds/clock';
import { NonRetryableError, type StepContext } from '../../src/index.ts';
import type { StepPlan } from './plan.ts';

/** An external observation of a saga. */
export interface Note {
  readonly what: 'begin' | 'effect' | 'end';
  readonly path: string;
  readonly undoes: boolean;
  readonly boot: number;
  readonly atMs: number;
}

/** One incarnation of a worker. */
export interface Life {
  readonly clock: Clock;
  readonly boot: number;
  readonly random: () => number;
  /** This worker receives no signals or operator commands. */
  readonly isRemote?: boolean;
  isAlive(): boolean;
  /** A crash point. Returns false if the worker has crashed. */
  survives(): boolean;
}

type Call = StepContext<unknown, unknown>;

export class Services {
  /** Observations by saga, in order. */
  readonly notes: Map<string, Note[]> = new Map();
  readonly #random: () => number;
  readonly #now: () => number;
  readonly #done = new Set<string>();
  readonly #refused = new Set<string>();
  /** Disables fault injection. */
  isCalm = false;

  constructor(random: () => number, now: () => number) {
    this.#random = random;
    this.#now = now;
  }

  note(id: string, what: Note['what'], path: string, undoes: boolean, boot: number): void {
    const notes = this.notes.get(id) ?? [];
    this.notes.set(id, notes);
    notes.push({ what, path, undoes, boot, atMs: this.#now() });
  }

  /** Calls the service of a step or of its compensation. */
  async call(
    life: Life,
    path: string,
    { undo }: StepPlan,
    call: Call,
    undoes: boolean,
  ): Promise<unknown> {
    const key = call.idempotencyKey;
    const id = key.slice(0, key.indexOf('/'));
    if (!life.survives()) return never();
    this.note(id, 'begin', path, undoes, life.boot);
    try {
      await this.#travel(life);
      this.#serve(life, id, path, undoes, key, undo !== 'never' || path === 'pivot');
      if (!life.survives()) return await never();
      await this.#travel(life);
      if (this.#fails(0.05)) throw new Error('the reply was lost');
      return undoes ? undefined : `result of ${path}`;
    } finally {
      this.note(id, 'end', path, undoes, life.boot);
    }
  }

  #serve(
    life: Life,
    id: string,
    path: string,
    undoes: boolean,
    key: string,
    mayRefuse: boolean,
  ): void {
    if (this.#done.has(key)) return;
    if (this.#refused.has(key) || (mayRefuse && !undoes && this.#fails(0.06))) {
      this.#refused.add(key);
      throw new NonRetryableError('the service refuses');
    }
    // A request may arrive after its compensation.
    if (this.#done.has(key.replace('#', '/compensate#')))
      throw new NonRetryableError('this has been undone');
    if (this.#fails(0.05)) throw new Error('the service is away');
    this.#done.add(key);
    this.note(id, 'effect', path, undoes, life.boot);
  }

  #fails(probability: number): boolean {
    return this.#random() < probability && !this.isCalm;
  }

  #travel({ clock }: Life): Promise<void> {
    return new Promise((resolve) => clock.setTimer(this.#random() * 20, resolve));
  }
}

/** A promise that never settles, for calls in a crashed worker. */
export function never<T>(): Promise<T> {
  return new Promise(() => {});
}
