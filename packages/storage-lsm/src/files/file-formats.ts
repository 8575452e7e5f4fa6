/** Magic, format version and name prefix of each file type. */
import type { FileFormat } from '@ds/storage/internal';

export const LOG_FORMAT: FileFormat = { magic: 'DSLSMLOG', version: 2, name: 'lsm-log' };
export const MANIFEST_FORMAT: FileFormat = {
  magic: 'DSLSMMAN',
  version: 2,
  name: 'lsm-manifest',
};
export const TABLE_FORMAT: FileFormat = { magic: 'DSLSMTAB', version: 2, name: 'lsm-table' };
/**
 * The header's number identifies the current manifest. Temporary copies also have it in their name.
 */
export const CURRENT_FORMAT: FileFormat = { magic: 'DSLSMCUR', version: 2, name: 'lsm-current' };
export const STRUCTURES_FORMAT: FileFormat = {
  magic: 'DSLSMSTR',
  version: 1,
  name: 'lsm-structures',
};
