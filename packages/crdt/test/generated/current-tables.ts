/** Runs the generated histories of a table with these sources. */
import { Document } from '../../src/document.ts';
import * as binding from '../../src/prosemirror.ts';
import { type TableLibrary, tableLibrary } from './table-editor.ts';
import { runTableHistory } from './table-histories.ts';

export const currentTables: TableLibrary = tableLibrary({ Document, ...binding });

export function runTables(seed: number): Promise<Record<string, number>> {
  return runTableHistory(seed, { library: currentTables });
}
