import { type FileFormat, fileName, numberIn } from '@ds/storage/internal';
import { CURRENT_FORMAT, LOG_FORMAT, MANIFEST_FORMAT, TABLE_FORMAT } from './file-formats.ts';

/** Builds and parses file names. Logs, tables and manifests share one number sequence. */
export type NamedFile =
  | {
      readonly kind: 'log' | 'table' | 'manifest' | 'current-new';
      readonly number: number;
      readonly format: FileFormat;
    }
  | { readonly kind: 'current' | 'lock' | 'structures' };

const NUMBERED = [
  ['log', LOG_FORMAT],
  ['table', TABLE_FORMAT],
  ['manifest', MANIFEST_FORMAT],
  ['current-new', CURRENT_FORMAT],
] as const;

export const logName = (number: number): string => fileName(LOG_FORMAT, number);
export const tableName = (number: number): string => fileName(TABLE_FORMAT, number);
export const manifestName = (number: number): string => fileName(MANIFEST_FORMAT, number);
/** Temporary name of the next `lsm-current`, which points to manifest `number`. */
export const newCurrentName = (number: number): string => fileName(CURRENT_FORMAT, number);

export const CURRENT_NAME = 'lsm-current';
export const LOCK_NAME = 'lsm-lock';
/** Starts the name of the file in which a read-only store lists its tables. */
export const CLAIM_PREFIX = 'lsm-reader-';
export const STRUCTURES_NAME = 'lsm-structures';

/** Parses a file name; returns `undefined` if this engine does not use such a name. */
export function parseFileName(name: string): NamedFile | undefined {
  if (name === CURRENT_NAME) return { kind: 'current' };
  if (name === LOCK_NAME) return { kind: 'lock' };
  if (name === STRUCTURES_NAME) return { kind: 'structures' };
  for (const [kind, format] of NUMBERED) {
    const number = numberIn(name, format);
    if (number !== undefined) return { kind, number, format };
  }
  return undefined;
}
