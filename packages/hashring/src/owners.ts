/** Ownership tables in their serializable form: `[start, node]` pairs. */
import { type Validator, validator } from '@ds/internal';
import type { View } from './view.ts';

/** The start of a range, or a key, and the id of its owner. */
export type Owned<Start extends string | number> = readonly [start: Start, node: string];

export function pairs<Start extends string | number>(
  start: Validator<Start>,
): Validator<readonly Owned<Start>[]> {
  const isPair = (pair: unknown): boolean =>
    Array.isArray(pair) &&
    pair.length === 2 &&
    start.accepts(pair[0]) &&
    typeof pair[1] === 'string';
  return validator(
    `an array of pairs, each ${start.words} and the name of its node`,
    (value) => Array.isArray(value) && value.every(isPair),
  );
}

/**
 * Freezes a view's table. If it were mutated, the serialized table would differ from the one in
 * use.
 */
export function frozen<Entry>(table: readonly Entry[]): readonly Entry[] {
  for (const entry of table) Object.freeze(entry);
  return Object.freeze(table);
}

/**
 * Returns a lookup from an owner's id to its index, which rejects unknown and zero-weight nodes.
 */
export function numbering(who: string, nodes: View['nodes']): (id: string) => number {
  const numbers = new Map(nodes.map(({ id }, number) => [id, number]));
  return (id) => {
    const number = numbers.get(id);
    if (number !== undefined && nodes[number]!.weight > 0) return number;
    throw new RangeError(`${who}: the owner '${id}' must be a node with a weight above 0`);
  };
}

const MAX_SHARES = 2 ** 20;

/** Repeats each node's id `weight` times. Weights must be integers. */
export function wholeShares(who: string, nodes: View['nodes']): string[] {
  const total = nodes.reduce((sum, { weight }) => sum + weight, 0);
  if (total > MAX_SHARES || nodes.some(({ weight }) => !Number.isInteger(weight))) {
    throw new RangeError(`${who}: weights must be integers with a sum of at most ${MAX_SHARES}`);
  }
  return nodes.flatMap(({ id, weight }) => Array<string>(weight).fill(id));
}
