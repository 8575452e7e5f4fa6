/** DBOS, whose web process uses its client and a queue. */
import { peer, peerVersion } from '../contender.ts';
import type { Dbos } from '../saga/dbos.ts';
import { runDeployments } from './deployments.ts';
import { CARDS, CONNECTIONS, type Role, type Shop, step } from './shop.ts';

interface Client extends Pick<Dbos, 'send'> {
  enqueue(options: object): Promise<{ getResult(options: object): Promise<unknown> }>;
}

interface Sdk {
  readonly DBOS: Dbos & { registerQueue(name: string, options: object): Promise<unknown> };
  readonly DBOSClient: { create(options: object): Promise<Client> };
}

const SDK = '@dbos-inc/dbos-sdk';
const queueName = 'orders';

async function openWeb({ DBOSClient }: Sdk, database: object): Promise<Shop> {
  const client = await DBOSClient.create(database);
  let pollingIntervalMs: number | undefined;
  return {
    async pollEvery(intervalMs) {
      pollingIntervalMs = intervalMs;
    },
    async place(workflowID) {
      const handle = await client.enqueue({ workflowName: 'order', queueName, workflowID });
      for (const card of CARDS) await client.send(workflowID, card, 'card');
      return handle.getResult({ pollingIntervalMs });
    },
  };
}

async function openWorker({ DBOS }: Sdk, database: object, role: Role): Promise<Shop> {
  const order = DBOS.registerWorkflow(
    async () => {
      await DBOS.runStep(step('reserved'), { name: 'reserve' });
      for (let tries = 0; tries < 3; tries++) {
        const card = await DBOS.recv('card', 86_400);
        if (card === null) break;
        const isPaid = await DBOS.runStep(step(card === 'good'), { name: 'charge' });
        if (isPaid) return DBOS.runStep(step('sent'), { name: 'ship' });
      }
      throw new Error('not paid');
    },
    { name: 'order' },
  );
  const executorID = `worker-${process.pid}`;
  DBOS.setConfig({
    name: 'shop',
    ...database,
    executorID,
    logLevel: 'error',
    runAdminServer: false,
  });
  await DBOS.launch();

  return {
    async pollEvery(minPollingIntervalMs) {
      if (role === 'worker') await DBOS.registerQueue(queueName, { minPollingIntervalMs });
    },
    async place(workflowID) {
      const handle = await DBOS.startWorkflow(order, { workflowID })();
      for (const card of CARDS) await DBOS.send(workflowID, card, 'card');
      return handle.getResult();
    },
  };
}

const configuration = 'polls every 10 ms for a lone order, and every 100 ms under load';

await runDeployments(
  { name: 'DBOS', version: peerVersion(SDK), configuration },
  async (role, url) => {
    const sdk = await peer<Sdk>(SDK);
    const database = { systemDatabaseUrl: url, systemDatabasePoolSize: CONNECTIONS };
    return role === 'web' ? openWeb(sdk, database) : openWorker(sdk, database, role);
  },
);
