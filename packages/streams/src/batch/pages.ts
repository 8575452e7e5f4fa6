/**
 * Encodes a page of groups as one line of JSON. Each nested array costs the JSON encoder and parser
 * as much as several scalars, and most groups have one value, so such a group is flattened:
 *
 * ```
 * [key, side, values]                 any group
 * side, key, value                    one value, and a key that is no array
 * 2 * (n + 1) + side, ...key, value   one value, and a key of n items
 * ```
 */
import type { Key } from './keys.ts';
import type { Side } from './plan.ts';
import type { EncodedGroup, Group } from './shuffle.ts';

export function encodePage(page: Group[] | EncodedGroup): string {
  return Array.isArray(page) ? `${JSON.stringify(flatten(page))}\n` : `[${page.json}]\n`;
}

function flatten(page: readonly Group[]): unknown[] {
  const items: unknown[] = [];
  for (let at = 0; at < page.length; at += 1) {
    const { 0: key, 1: side, 2: values } = page[at]!;
    if (values.length !== 1) items.push(page[at]);
    else if (!Array.isArray(key)) items.push(side, key, values[0]);
    else {
      items.push(2 * (key.length + 1) + side);
      for (let item = 0; item < key.length; item += 1) items.push(key[item]);
      items.push(values[0]);
    }
  }
  return items;
}

export function decodePage(line: string): Group[] {
  const items = JSON.parse(line) as unknown[];
  const page: Group[] = [];
  for (let at = 0; at < items.length;) {
    const head = items[at++] as number | Group;
    if (typeof head !== 'number') page.push(head);
    else {
      const key = head < 2 ? items[at++] : items.slice(at, (at += (head >> 1) - 1));
      page.push([key as Key, (head & 1) as Side, [items[at++]]]);
    }
  }
  return page;
}
