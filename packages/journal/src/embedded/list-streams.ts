import { argument, checkOptions, integer, object, required, text } from '@ds/internal';
import type { Reader } from '@ds/storage';
import { nameKey, SPACE } from './keys.ts';

const RANGE = { prefix: required(text), after: required(text), limit: required(integer(1)) };
const decoder = /* @__PURE__ */ new TextDecoder('utf-8', { ignoreBOM: true });

/**
 * Lists the streams of the journal that is embedded in a store, in the order of their names' bytes. It
 * reads only the keys that it returns.
 */
export function listStreams(
  store: Reader,
  range: { readonly prefix: string; readonly after: string; readonly limit: number },
): string[] {
  argument('listStreams: the store', store, object<Reader>('a store', 'range'));
  const { prefix, after, limit } = checkOptions('listStreams', range, RANGE);

  const keyOf = (name: string): Uint8Array => nameKey(SPACE.stream, name);
  const nameAt = keyOf('').length;
  const entries = store.range({ prefix: keyOf(prefix), gt: keyOf(after), limit });
  return Array.from(entries, ({ key }) => decoder.decode(key.subarray(nameAt)));
}
