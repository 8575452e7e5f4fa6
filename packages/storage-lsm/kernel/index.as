/**
 * The hot loops of the LSM tree, in AssemblyScript. src/kernel/ holds the interface, and the
 * compiled bytes, which `node kernel/compile.mjs` renews after a change here.
 *
 * The kernel never allocates or grows its memory, and has no garbage collector.
 */
export { checksum } from './hashes';
export {
  entriesDropped,
  entriesRead,
  inbox,
  layOut,
  liveSources,
  run,
  snapshots,
  start,
} from './merge';
export { MATCH, search } from './search';
export { compress, decompress } from './snappy';
export {
  beginTable,
  entries,
  finishTable,
  firstKey,
  firstLength,
  keyBytes,
  lastKey,
  lastLength,
  maxSequence,
  minSequence,
  tombstones,
  valueBytes,
} from './table-writer';
