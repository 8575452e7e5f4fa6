/** Runs one node. With SELF, KEY and MEMBERS in the environment, it is a member of a cluster. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { openCluster } from '@ds/cluster';
import { openBank } from './bank.ts';
import { createBankServer } from './http.ts';

const { SELF, KEY, MEMBERS, HOST = '127.0.0.1', PORT = '3000' } = process.env;

const cluster = await openCluster({
  name: 'bank',
  directory: `data/${SELF ?? 'single'}`,
  self: SELF,
  key: KEY,
  members: MEMBERS === undefined ? undefined : JSON.parse(MEMBERS),
  // The member runs on a worker thread, so slow code here cannot stall the cluster.
  thread: { module: new URL('admin.js', import.meta.url) },
});
const bank = await openBank(cluster);
bank.receipts.work(({ data }) => console.log(`receipt: ${data.from} paid ${data.amount}`));
const server = createBankServer(bank);
await once(server.listen(Number(PORT), HOST), 'listening');
const { port } = server.address() as AddressInfo;
console.log(`${cluster.self} (pid ${process.pid}) serves http://${HOST}:${port}`);

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => server.close());
}
await once(server, 'close');
await cluster.close();
