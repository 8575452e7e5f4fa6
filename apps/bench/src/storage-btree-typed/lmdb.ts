/** LMDB with its defaults. */
import { runLmdb } from './run-lmdb.ts';

await runLmdb('lmdb', 'defaults', {});
