/** Turns what a handler has thrown into the outcome that is stored. */
import { isError, isPlainObject, show } from '@ds/internal';
import type { Outcome } from './job-transitions.ts';
import { isNonRetryable } from './non-retryable-error.ts';

const MAX_ERROR_LENGTH = 500;
const MAX_STACK_LENGTH = 1_500;

export function failureOf(thrown: unknown): Outcome {
  try {
    const error = cut(messageOf(thrown), MAX_ERROR_LENGTH);
    return { type: 'fail', error, stack: stackOf(thrown), isFinal: isNonRetryable(thrown) };
  } catch {
    return { type: 'fail', error: 'the handler threw a value that cannot be printed' };
  }
}

function messageOf(error: unknown): string {
  if (typeof error === 'string') return error;
  const { message, code, name } = (error ?? {}) as Record<string, unknown>;
  // A refused connection, for example, is an AggregateError with a code and an empty message.
  const texts = isError(error) ? [message, code, name] : [message];
  for (const text of texts) if (typeof text === 'string' && text !== '') return text;
  return isPlainObject(error) ? JSON.stringify(error) : show(error);
}

function stackOf(error: unknown): string | undefined {
  const { stack, message } = (error ?? {}) as Record<string, unknown>;
  if (typeof stack !== 'string') return undefined;
  if (typeof message !== 'string') return cut(stack, MAX_STACK_LENGTH);
  // A stack begins with the message, which must leave room for the frames.
  const shortened = stack.replace(message, () => message.slice(0, MAX_ERROR_LENGTH));
  return cut(shortened, MAX_STACK_LENGTH);
}

/**
 * Shortens `text` by encoding and decoding its start. A plain slice would keep the whole text in
 * memory, and could end in half of a surrogate pair.
 */
function cut(text: string, length: number): string {
  const bytes = new TextEncoder().encode(text.slice(0, length));
  return new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);
}
