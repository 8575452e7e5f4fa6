/**
 * Keeps requests in the right trace when work is queued or shared between callers.
 *
 * A tracer finds the parent of a request in the asynchronous context, which a timer or a loop
 * inherits from the call that happened to start it. These functions choose that context explicitly.
 * They do nothing without a subscriber.
 */
import { bindContext } from '../concurrency/async-context.ts';
import { builtinModule } from '../host.ts';
import { diagnosticsChannel } from './diagnostics.ts';
import { type Operation, startOperation } from './operation.ts';

/** An asynchronous context. This is the part of Node's `AsyncResource` that enters it. */
export interface TraceScope {
  runInAsyncScope<T>(work: () => T): T;
}

interface AsyncHooks {
  AsyncResource: new (type: string) => TraceScope;
}

function currentScope(): TraceScope | undefined {
  const module = builtinModule<AsyncHooks>('node:async_hooks');
  return module && new module.AsyncResource('ds:trace-scope');
}

const requests = /* @__PURE__ */ diagnosticsChannel('ds:transport:request');
const handlers = /* @__PURE__ */ diagnosticsChannel('ds:transport:serve');
const detachments = /* @__PURE__ */ diagnosticsChannel<Operation<object>>('ds:trace:detach');

/** Whether a subscriber observes requests, which must then travel one by one. */
export function isTracing(): boolean {
  return requests.hasSubscribers || handlers.hasSubscribers;
}

/** Returns the caller's context, for work that is done on its behalf from another context. */
export function captureTraceScope(): TraceScope | undefined {
  return requests.hasSubscribers ? currentScope() : undefined;
}

/**
 * Calls `work` outside the caller's trace. For loops that serve many callers or outlive one.
 *
 * Each tracer leaves its own context. Switching the whole asynchronous context would also hide the
 * application's `AsyncLocalStorage` values from `work`, but only while a tracer is subscribed.
 */
export function runUntraced<T>(work: () => T): T {
  return detachments.hasSubscribers ? detach({}, work) : work();
}

/**
 * Binds a callback that outlives the call which registers it, such as a worker's handler. It keeps
 * the application's values of that call's context, with or without a subscriber, and leaves its trace.
 */
export function bindUntraced<Args extends unknown[], Result>(
  callback: (...args: Args) => Result,
): (...args: Args) => Result {
  return runUntraced(() => bindContext(callback));
}

/**
 * Calls `work`, which only looks for changes, with tracing suppressed. Outside a trace, the
 * instrumentation of a database driver would otherwise start one for every poll.
 */
export function runPolling<T>(work: () => T): T {
  return detachments.hasSubscribers ? detach({ isPolling: true }, work) : work();
}

function detach<T>(facts: object, work: () => T): T {
  const operation = startOperation(detachments, facts, []);
  try {
    return operation.run(work);
  } finally {
    operation.end();
  }
}
