/** Reads the recorded joins and windows. The files are required when CI=true. */
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { isDataRequired } from '@ds/internal/outside-data';

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const folder = `${process.env.DS_DATA ?? `${root}../shared/data`}/streams`;

/** Whether the tests that need the files are skipped. */
export const leftOut: boolean = !existsSync(folder) && !isDataRequired;

export function readText(path: string): string {
  const bytes = readFileSync(`${folder}/${path}`);
  return (path.endsWith('.gz') ? gunzipSync(bytes) : bytes).toString();
}

/** A canonical form of rows whose order, and the order of whose fields, is unspecified. */
export function unordered(rows: readonly unknown[]): string[] {
  return rows.map((row) => JSON.stringify(row, Object.keys(row ?? {}).sort())).sort();
}
