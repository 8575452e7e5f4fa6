/**
 * Checks a client's use of stores, apart from the requests that `@ds/raft-store` checks itself.
 *
 * Only a Raft store can enforce a key prefix. In the others, a client's transaction writes intents
 * and records outside its own keys, and resolves those of other clients.
 */
import { byteString } from '@ds/internal';
import type { KvAccess } from '@ds/kv';
import { covers, type Grant } from '../member/access/grants.ts';
import type { Rights } from '../member/access/rights.ts';
import type { Token } from '../member/access/token-table.ts';
import { LEGACY_STORES_VERSION } from '../releases/features.ts';
import type { StoreRecord } from './catalog-records.ts';

/** For the `Kv` of a shard, through which a Raft store serves only watches. */
export function checkShardAccess(rights: Rights, record: StoreRecord, access: KvAccess): void {
  if (record.config && access.type === 'read') {
    const prefix = byteString(access.prefix);
    if (rights.ofStore(record.name).read.some((granted) => prefix.startsWith(granted))) return;
    throw rights.deny(`read all keys under ${JSON.stringify(prefix)} in store '${record.name}'`);
  }
  rights.require(access.type, 'store', record.name);
}

/** Whether the client may learn the store's definition and placement. */
export function maySee(rights: Rights, name: string): boolean {
  return rights.ofStore(name).read.length > 0;
}

/** Whether the client may read all keys under `prefix`. */
export function mayRead({ token }: Rights, store: string, prefix = ''): boolean {
  return token.grants.some(
    (grant) => covers(grant, 'read', 'store', store) && prefix.startsWith(grant.prefix),
  );
}

/**
 * The grants that members refuse to honour in a store. They were enforceable when they were given:
 * since then the store was created or altered, or the token has lost another grant.
 */
export function grantProblemsOf(tokens: readonly Token[], store: StoreRecord): string[] {
  return tokens.flatMap(({ record, grants }) =>
    grants.flatMap((grant, index) => {
      const why = whyUnenforceable(grant, grants, store);
      return why
        ? `token '${record.name}' cannot use its grant ${record.grants[index]}: ${why}`
        : [];
    }),
  );
}

/** Why members cannot enforce `grant`, which is one of `grants`, in an existing store. */
export function whyUnenforceable(
  grant: Grant,
  grants: readonly Grant[],
  { name, config, definition }: StoreRecord,
): string | undefined {
  if (grant.prefix === '' || !covers(grant, 'read', 'store', name)) return undefined;
  if (config === undefined) {
    const kind =
      definition.topology === 'raft'
        ? `has the format of ${LEGACY_STORES_VERSION}`
        : 'is no Raft store';
    return `store '${name}' ${kind}, and has no grants by key prefix; grant the whole store`;
  }
  if (grant.access === 'read') return undefined;
  const isWritable = (prefix: string): boolean =>
    grants.some((each) => covers(each, 'write', 'store', name) && prefix.startsWith(each.prefix));
  const index = config.indexes.find(
    ({ scope, prefix }) =>
      scope === 'global' && grant.prefix.startsWith(prefix) && !isWritable(prefix),
  );
  if (index === undefined) return undefined;
  const cause = `its writers maintain the global index '${index.name}' of store '${name}', which covers other keys too`;
  return `${cause}; grant all keys of the index, or give the index a prefix within the grant`;
}
