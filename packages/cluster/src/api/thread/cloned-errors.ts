/**
 * Carries errors between threads. A structured clone would drop the `code` and the other fields.
 * The error classes of all packages recognize the result, by its name and code.
 */
import { isError } from '@ds/internal';

export type ClonedError =
  | { readonly thrown: unknown }
  | { readonly fields: Readonly<Record<string, unknown>>; readonly cause: ClonedError | undefined };

const BUILT_IN = new Map<unknown, ErrorConstructor>([
  ['TypeError', TypeError],
  ['RangeError', RangeError],
]);
/** A chain of causes may be a cycle. */
const CAUSES = 8;

export function cloneError(error: unknown, depth = 0): ClonedError {
  if (!isError(error)) return { thrown: cloneable(error) };
  const { name, message, stack, cause } = error;
  const own = Object.entries(error).filter(([key]) => key !== 'cause');
  const fields = Object.fromEntries(own.map(([key, value]) => [key, cloneable(value)]));
  return {
    fields: { ...fields, name, message, stack },
    cause: cause === undefined || depth === CAUSES ? undefined : cloneError(cause, depth + 1),
  };
}

export function reviveError(cloned: ClonedError): unknown {
  if ('thrown' in cloned) return cloned.thrown;
  const Kind = BUILT_IN.get(cloned.fields.name) ?? Error;
  const options = cloned.cause && { cause: reviveError(cloned.cause) };
  return Object.assign(new Kind(String(cloned.fields.message), options), cloned.fields);
}

function cloneable(value: unknown): unknown {
  try {
    return structuredClone(value);
  } catch {
    return String(value);
  }
}
