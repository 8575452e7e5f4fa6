/** DBOS, with a queue that is partitioned by tenant. */
import { peer, peerVersion } from '../contender.ts';
import type { Dbos } from '../saga/dbos.ts';
import { CONNECTIONS } from '../saga-orders/shop.ts';
import { runDeployment } from './deployment.ts';
import { LIMIT, type OpenQueue, PAID, SHARED_LIMIT, work } from './process.ts';

interface Sdk {
  readonly DBOS: Dbos & { registerQueue(name: string, options: object): Promise<unknown> };
  readonly DBOSClient: {
    create(options: object): Promise<{ enqueue(options: object): Promise<unknown> }>;
  };
}

const SDK = '@dbos-inc/dbos-sdk';
const queueName = 'jobs';

const open: OpenQueue = async (role, url, order) => {
  const { DBOS, DBOSClient } = await peer<Sdk>(SDK);
  const database = { systemDatabaseUrl: url, systemDatabasePoolSize: CONNECTIONS };
  if (role === 'web') {
    const client = await DBOSClient.create(database);
    return {
      enqueue(workflowID, tenant) {
        // A lower number goes first.
        const place =
          order === 'priority'
            ? { priority: tenant === PAID ? 1 : 2 }
            : { queuePartitionKey: tenant };
        return client.enqueue({ workflowName: 'job', queueName, workflowID, ...place });
      },
    };
  }

  DBOS.registerWorkflow(() => DBOS.runStep(work, { name: 'work' }), { name: 'job' });
  const executorID = `worker-${process.pid}`;
  const quiet = { logLevel: 'error', runAdminServer: false };
  DBOS.setConfig({ name: 'jobs', ...database, executorID, ...quiet });
  await DBOS.launch();
  const limit =
    order === 'priority' ? { globalConcurrency: SHARED_LIMIT } : { partitionConcurrency: LIMIT };
  await DBOS.registerQueue(queueName, { ...limit, minPollingIntervalMs: 50 });
  return { enqueue: () => Promise.reject(new Error('only the web process enqueues')) };
};

const configuration = 'polls every 50 ms instead of every second';
await runDeployment({ name: 'DBOS', version: peerVersion(SDK), configuration }, open);
