/** LMDB with the option that its README recommends for many objects of the same shape. */
import { runLmdb } from './run-lmdb.ts';

await runLmdb('lmdb, shared structures', 'sharedStructuresKey', {
  sharedStructuresKey: Symbol.for('structures'),
});
