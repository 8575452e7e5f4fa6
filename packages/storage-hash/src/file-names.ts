/** The format and name of each kind of file. A data file and its hint file share a number. */
import { type FileFormat, fileName } from '@ds/storage/internal';

export const DATA_FORMAT: FileFormat = { magic: 'DSHSHDAT', version: 1, name: 'hash-data' };
export const HINT_FORMAT: FileFormat = { magic: 'DSHSHHNT', version: 1, name: 'hash-hint' };
export const MANIFEST_FORMAT: FileFormat = { magic: 'DSHSHMAN', version: 1, name: 'hash-manifest' };

export const MANIFEST_NAME = 'hash-manifest';
/** The manifest while the store is being created. */
export const NEW_MANIFEST_NAME = 'hash-manifest-new';
export const LOCK_NAME = 'hash-lock';
/** The space reserve has this name until it is unlinked. */
export const RESERVE_NAME = 'hash-reserve';

export function dataPath(directory: string, number: number): string {
  return `${directory}/${fileName(DATA_FORMAT, number)}`;
}

export function hintPath(directory: string, number: number): string {
  return `${directory}/${fileName(HINT_FORMAT, number)}`;
}
