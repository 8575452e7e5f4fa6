/**
 * Forwards a method whose last parameter is an options object. The `signal` and `onProgress` of the
 * options stay on the calling thread. All else is validated by the member, with its own messages.
 */
import {
  argument,
  callable,
  checkOptions,
  invokeSafely,
  isPlainObject,
  signal as signalKind,
  withoutContextFields,
} from '@ds/internal';
import type { CallContext, Calls } from './cross-thread-calls.ts';

export interface Forwarded {
  readonly leading: readonly unknown[];
  readonly options: unknown;
}

/** Splits the options of the method `who` into what is sent and what stays. */
export function splitOptions(who: string, options: unknown = {}): [unknown, CallContext] {
  const isObject = isPlainObject(options) || Object(options).signal !== undefined;
  if (!isObject) {
    // The clone of a signal or a promise would pass for an empty object of options.
    if (Object.keys(Object(options)).length === 0) checkOptions(who, options as object, {});
    return [options, {}];
  }
  const { signal, onProgress, ...rest } = options as CallContext;
  const sent = withoutContextFields(rest, options as object);
  if (signal !== undefined) argument(`${who}: signal`, signal, signalKind);
  if (onProgress === undefined) return [sent, { signal }];
  argument(`${who}: onProgress`, onProgress, callable);
  return [sent, { signal, onProgress: (value) => invokeSafely('cluster', onProgress, value) }];
}

/** Calls `method`, whose options follow `count` other arguments. */
export async function forward<T>(
  calls: Calls,
  method: string,
  count: number,
  args: readonly unknown[],
): Promise<T> {
  const [options, context] = splitOptions(method, args[count]);
  const leading = Array.from({ length: count }, (_, index) => args[index]);
  return calls.call(method, { leading, options } satisfies Forwarded, context);
}

/** The arguments of a forwarded call, on the member's thread. */
export function argumentsOf({ leading, options }: Forwarded, context: CallContext): never {
  return [...leading, isPlainObject(options) ? { ...options, ...context } : options] as never;
}

/** Calls a method of `target` with the result of `argumentsOf`. */
export function invoke<T>(target: object, method: string, args: readonly unknown[]): T {
  return Reflect.apply(Reflect.get(target, method), target, args);
}
