/** Keeps two replicas in one process from writing to the same engine. */
import { sharedByCopies } from '@ds/internal';
import { KvError } from '@ds/kv';
import type { KeyValueStore } from '@ds/storage';

const owners = /* @__PURE__ */ sharedByCopies(
  'replication/engines',
  () => new WeakMap<KeyValueStore, object>(),
);

/** Returns a function that releases the claim. @throws {KvError} `KV_REJECTED` if it is taken */
export function claimEngine(store: KeyValueStore): () => void {
  if (owners.has(store)) {
    throw new KvError('KV_REJECTED', 'the engine is in use by another replica; close that first');
  }
  const owner = {};
  owners.set(store, owner);
  return () => {
    if (owners.get(store) === owner) owners.delete(store);
  };
}
