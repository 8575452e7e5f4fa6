/** The shop as it was written for 0.16.0: `execute` on keys, and no tenants. */
import { openRaftMember } from '@ds/raft';
import type { TypedReader, TypedTransaction } from '@ds/storage';
import { openLsmStore } from '@ds/storage-lsm';
import type { Call } from './checkout.ts';
import { auditKeys, expire, holdsInKeys } from './holds-in-keys.ts';
import { run } from './process.ts';
import { beginPayment, type HoldKey, hold, release, sell, type Wish } from './rules.ts';

function execute(store: TypedTransaction, [name, argument]: Call): unknown {
  const holds = holdsInKeys(store);
  switch (name) {
    case 'hold':
      return hold(holds, argument as Wish);
    case 'beginPayment':
      return beginPayment(holds, argument as HoldKey);
    case 'sell':
      return sell(holds, argument as HoldKey);
    case 'release':
      return release(holds, argument as HoldKey);
    case 'expire':
      return expire(store);
    default:
      throw new Error(`unknown command ${name}`);
  }
}

const query = (store: TypedReader, _call: Call) => auditKeys(store);

await run({
  openShop: (group) => openRaftMember({ ...group, openStore: openLsmStore, execute, query }),
  hasTenants: false,
  screens: false,
});
