/** Adds the remedy to the errors of a damaged store. */
import { StorageError } from '@ds/storage';
import { isDamage } from '@ds/storage/internal';

const REMEDY =
  'Restore a backup, or copy what is intact with salvageBtreeStore or ' +
  '"npx @ds/storage-btree salvage DIRECTORY TARGET"';

/** Returns the error unchanged if it reports no damage, or already has the remedy. */
export function withRemedy<E>(error: E): E | StorageError {
  if (!isDamage(error) || error.message.endsWith(REMEDY)) return error;
  const { code, message, path, offset, cause } = error;
  return new StorageError(code, `${message}. ${REMEDY}`, { path, offset, cause });
}
