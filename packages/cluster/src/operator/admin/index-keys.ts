/** Index keys as an operator types them. */
import { parseExactJson } from '@ds/internal';

type Part = null | boolean | number | string;

export type TypedIndexKey = Part | Part[];

/** JSON if it is a JSON value or array, such as `36`, `"36"` or `["Oslo",36]`, and otherwise a string. */
export function indexKeyOf(typed: string): TypedIndexKey {
  try {
    const value = parseExactJson(typed);
    const isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
    return isObject ? typed : (value as TypedIndexKey);
  } catch (error) {
    if (error instanceof SyntaxError) return typed;
    throw error;
  }
}
