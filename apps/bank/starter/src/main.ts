/** Runs one node. With SELF, KEY and MEMBERS in the environment, it is a member of a cluster. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { extname } from 'node:path';
import { openCluster } from '@ds/cluster';
import { openBank, type Transfer } from './bank.ts';
import { createBankServer } from './http.ts';

const { SELF, KEY, MEMBERS, HOST = '127.0.0.1', PORT = '3000' } = process.env;

await using cluster = await openCluster({
  name: 'bank',
  directory: `data/${SELF ?? 'single'}`,
  self: SELF,
  key: KEY,
  members: MEMBERS === undefined ? undefined : JSON.parse(MEMBERS),
  // Only a first start may found the cluster. A member that has lost its disk must join the others.
  bootstrap: MEMBERS === undefined || process.argv.includes('--init'),
  // The member runs on a worker thread, so slow code here cannot stall the cluster.
  // The file is admin.ts, or admin.js if you bundle the project.
  thread: { module: new URL(`admin${extname(import.meta.url)}`, import.meta.url) },
});
const bank = await openBank(cluster);
// A job can be delivered twice, so a real receipt would use the id as its idempotency key.
const printReceipt = ({ id, from, to, amount }: Transfer): void =>
  console.log(`receipt ${id}: ${from} paid ${amount} to ${to}`);
bank.receipts.work(({ data }) => printReceipt(data), { concurrency: 16 });
const server = createBankServer(bank);
await once(server.listen(Number(PORT), HOST), 'listening');
const { port } = server.address() as AddressInfo;
console.log(`${cluster.self} (pid ${process.pid}) serves http://${HOST}:${port}`);

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => server.close());
}
await once(server, 'close');
