/** Records diagnostics channels until the current test ends. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { onTestFinished } from 'vitest';
import type { Operation, OperationOutcome } from '../src/observability/operation.ts';

export interface RecordedOperation {
  readonly facts: object;
  /** Undefined while the operation is running. */
  outcome?: OperationOutcome;
}

export interface RecordedOperations {
  readonly all: readonly RecordedOperation[];
  /** The operation in whose asynchronous scope the caller runs, as a tracer would see it. */
  current(): RecordedOperation | undefined;
}

/** Returns a live list of the channel's messages. */
export function recordEvents(name: string): readonly unknown[] {
  const messages: unknown[] = [];
  listen(name, (message) => messages.push(message));
  return messages;
}

export function recordOperations(name: string): RecordedOperations {
  const all: RecordedOperation[] = [];
  const scope = new AsyncLocalStorage<RecordedOperation>();
  listen(name, (message) => {
    const { facts, observe } = message as Operation<object>;
    const recorded: RecordedOperation = { facts };
    all.push(recorded);
    observe({
      run: (work) => scope.run(recorded, work),
      end: (outcome) => {
        recorded.outcome = outcome;
      },
    });
  });
  onTestFinished(() => scope.disable());
  return { all, current: () => scope.getStore() };
}

function listen(name: string, listener: (message: unknown) => void): void {
  subscribe(name, listener);
  onTestFinished(() => void unsubscribe(name, listener));
}
