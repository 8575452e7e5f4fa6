/** Validates the options `tables` and `onExpire`. It imports none of the implementation. */
import { argument, type Fields, narrowing, recordOf, syncFunction, validator } from '@ds/internal';
import type { Tables } from './definition.ts';
import type { TablesOptions } from './interfaces.ts';
import type { TableSet } from './table-set.ts';

export const TABLES_FIELDS: Fields<Partial<TablesOptions<Tables>>> = {
  tables: /* @__PURE__ */ recordOf(
    /* @__PURE__ */ validator('the result of table()', (value) => 'TableSet' in Object(value)),
  ),
  onExpire: /* @__PURE__ */ narrowing(/* @__PURE__ */ recordOf(syncFunction)),
};

/** Options that have passed {@link TABLES_FIELDS}. */
export type CheckedTables = { tables: Tables; onExpire?: object | undefined };

export function tableSetOf(who: string, options: CheckedTables): TableSet {
  const [first] = Object.values(options.tables);
  argument(`${who}: tables`, first, validator('an object with at least one table', Boolean));
  return new first!.TableSet(who, options);
}
