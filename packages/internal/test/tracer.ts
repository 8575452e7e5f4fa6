/** A minimal tracer for tests of context propagation. It subscribes until the test ends. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { onTestFinished } from 'vitest';
import type { Operation, OperationOutcome, TraceContext } from '../src/observability/operation.ts';

export interface Span {
  readonly facts: Readonly<Record<string, unknown>>;
  readonly causes: readonly TraceContext[] | undefined;
  /** The name of the trace that the operation belongs to, if any. */
  readonly trace: string | undefined;
  outcome?: OperationOutcome;
}

/** A trace is a name, and its context is `{ trace: name }`. */
export class Tracer {
  readonly #scope = new AsyncLocalStorage<string | undefined>();
  readonly #spans = new Map<string, Span[]>();
  readonly #subscriptions: [string, (message: unknown) => void][] = [];

  constructor(...channels: readonly string[]) {
    for (const channel of [...channels, 'ds:trace:detach']) {
      const spans: Span[] = [];
      const listener = (message: unknown): void => {
        spans.push(this.#observe(message as Operation<Span['facts']>));
      };
      this.#spans.set(channel, spans);
      this.#subscriptions.push([channel, listener]);
      subscribe(channel, listener);
    }
    onTestFinished(() => this.close());
  }

  /** The trace in which the caller runs. */
  get current(): string | undefined {
    return this.#scope.getStore();
  }

  run<T>(trace: string, work: () => T): T {
    return this.#scope.run(trace, work);
  }

  spans(channel: string): readonly Span[] {
    return this.#spans.get(channel)!;
  }

  close(): void {
    for (const [channel, listener] of this.#subscriptions.splice(0)) unsubscribe(channel, listener);
    this.#scope.disable();
  }

  #observe({ facts, causes, observe }: Operation<Span['facts']>): Span {
    const trace = causes === undefined ? this.current : causes[0]?.trace;
    const span: Span = { facts, causes, trace };
    observe({
      context: trace === undefined ? undefined : { trace },
      run: (work) => this.#scope.run(trace, work),
      end: (outcome) => {
        span.outcome = outcome;
      },
    });
    return span;
  }
}
