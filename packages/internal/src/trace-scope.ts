/**
 * Keeps requests in the right trace when work is queued or shared between callers.
 *
 * A tracer finds the parent of a request in the asynchronous context, which a timer or a loop
 * inherits from the call that happened to start it. These functions choose that context explicitly.
 * They do nothing unless requests are observed.
 */
import { diagnosticsChannel } from './diagnostics.ts';

/** An asynchronous context. This is the part of Node's `AsyncResource` that enters it. */
export interface TraceScope {
  runInAsyncScope<T>(work: () => T): T;
}

interface Host {
  readonly process?: {
    getBuiltinModule?(name: 'node:async_hooks'): {
      AsyncResource: new (type: string) => TraceScope;
    };
  };
}

function currentScope(): TraceScope | undefined {
  const module = (globalThis as Host).process?.getBuiltinModule?.('node:async_hooks');
  return module && new module.AsyncResource('ds:trace-scope');
}

const requests = /* @__PURE__ */ diagnosticsChannel('ds:transport:request');
/** The context in which this module was loaded, which precedes every call. */
const root = /* @__PURE__ */ currentScope();

/** Returns the caller's context, for work that is done on its behalf from another context. */
export function captureTraceScope(): TraceScope | undefined {
  return requests.hasSubscribers ? currentScope() : undefined;
}

/** Calls `work` outside the caller's trace. For loops that serve many callers or outlive one. */
export function runUntraced<T>(work: () => T): T {
  return requests.hasSubscribers && root ? root.runInAsyncScope(work) : work();
}
