export { openHashStore } from './open.ts';
export { type HashOptions, openHash } from './open-hash.ts';
export type { HashStoreOptions } from './options.ts';
export type { HashStatus, HashStore } from './store.ts';
