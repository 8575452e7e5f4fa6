/** Mutants that restore faults of release 0.5.0 in indexes and expiry, which `runModel` must detect. */
import { fromBase64, toBase64Url } from '@ds/internal';
import { decodeIndexKey, encodeIndexKey } from '@ds/shard/index-keys';
// @boundaries-ignore the test reaches into the store's protocol
import { CommittedReader } from '../../../raft-store/src/coordinator/committed-reader.ts';
// @boundaries-ignore the test reaches into the store's protocol
import { Committer } from '../../../raft-store/src/coordinator/committer.ts';
// @boundaries-ignore the test reaches into the store's protocol
import { StoreAttempt } from '../../../raft-store/src/coordinator/transaction.ts';
// @boundaries-ignore the test reaches into the store's protocol
import { Queries } from '../../../raft-store/src/indexes/queries.ts';
import { runModel } from './model-scenario.ts';
import { type RAFT_STORE_PLANTS, replacing } from './plants.ts';

export const MODEL_PLANTS: typeof RAFT_STORE_PLANTS = {
  'a batch unlinks an entry from only one of two duplicates': replacing(
    Committer.prototype,
    'partsOf',
    (sound) =>
      function (this: Committer, plan, config) {
        const writes = [...new Map(plan.writes.map((write) => [write.key, write])).values()];
        return sound.call(this, { ...plan, writes }, config);
      },
    runModel,
  ),
  'a cursor survives the replacement of its index': replacing(
    Queries.prototype,
    'page',
    (sound) =>
      async function (this: Queries, name, query, call) {
        const { entries, cursor } = await sound.call(this, name, query, call);
        if (cursor === undefined) return { entries };
        const { parts, rest } = decodeIndexKey(fromBase64(cursor));
        const header = encodeIndexKey([1n, name, parts[2]!]);
        return { entries, cursor: toBase64Url(Uint8Array.of(...header, ...rest)) };
      },
    runModel,
  ),
  "a transaction's range returns expired keys": replacing(
    CommittedReader.prototype,
    'scan',
    (sound) =>
      function (this: CommittedReader, scan, level, call) {
        const accepts: typeof scan.accepts = (row) => {
          if (level === 'leader') Object.assign(row, { nowMs: 0 });
          return scan.accepts?.(row) ?? true;
        };
        return sound.call(this, { ...scan, accepts }, level, call);
      },
    runModel,
  ),
  'a put makes an expiring key permanent': replacing(
    StoreAttempt.prototype,
    'writeKeepingTtl',
    () =>
      function (this: StoreAttempt, key, value, ttlMs) {
        if (ttlMs === undefined) this.write(key, value);
        else this.writeExpiring(key, value, ttlMs);
      },
    runModel,
  ),
};
