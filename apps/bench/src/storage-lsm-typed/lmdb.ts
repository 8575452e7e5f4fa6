/** The same program as in the B+tree's benchmark. */
import '../storage-btree-typed/lmdb.ts';
