/** The same reads and writes directly on the engine: one durable batch each, and no isolation. */
import type { RoundReport } from '../bench.ts';
import { ownVersion } from '../contender.ts';
import { openEngine } from './engine.ts';
import { LEVELS } from './names.ts';
import { add, Clients } from './workload.ts';

const store = await openEngine();
const rate = await new Clients().measure(({ account, teller, branch, delta, history }) =>
  store.write(
    [
      { type: 'put', key: account, value: add(store.get(account), delta) },
      { type: 'put', key: teller, value: add(store.get(teller), delta) },
      { type: 'put', key: branch, value: add(store.get(branch), delta) },
      { type: 'put', key: history.key, value: history.value },
    ],
    { durable: true },
  ),
);
await store.close();

const report: RoundReport = {
  name: 'plain batches',
  version: ownVersion('@ds/storage-lsm'),
  configuration: '@ds/storage-lsm, three reads and one durable batch, no isolation',
  figures: Object.fromEntries(LEVELS.map((level) => [level, rate])),
};
console.log(JSON.stringify(report));
