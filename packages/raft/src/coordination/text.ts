/**
 * Names as people write them: a string, or bytes. A string stands for its UTF-8.
 *
 * Two different strings are two different names. So a string with half of a character is refused:
 * in UTF-8 all of them would become the same replacement.
 */
import { argument, type Validator, validator } from '@ds/internal';

export type Text = string | Uint8Array;

const encoder = new TextEncoder();

export const text: Validator<Text> = validator(
  'a string of whole characters, or a Uint8Array',
  (value) => (typeof value === 'string' && value.isWellFormed()) || value instanceof Uint8Array,
  'string',
);

/** The bytes of `value`. @throws {TypeError} what neither is. */
export function bytesOf(what: string, value: Text): Uint8Array {
  argument(what, value, text);
  return typeof value === 'string' ? encoder.encode(value) : value;
}
