/** Publishes an operation as a package does. */
import { diagnosticsChannel, type Operation, runOperation, type TraceContext } from '@ds/internal';

export function operate<T = TraceContext | undefined>(
  name: `${string}:${string}`,
  facts: object,
  work: (context: TraceContext | undefined) => T | Promise<T> = (context) => context as T,
  causes?: readonly TraceContext[],
): Promise<T> {
  return runOperation(diagnosticsChannel<Operation<object>>(`ds:${name}`), facts, work, causes);
}
