/** DBOS, with a queue that is partitioned by tenant. */
import { peer, peerVersion } from '../contender.ts';
import type { Dbos } from '../saga/dbos.ts';
import { CONNECTIONS } from '../saga-orders/shop.ts';
import { runDeployment } from './deployment.ts';
import {
  CALLS_PER_SECOND,
  call,
  LIMIT,
  type OpenQueue,
  PAID,
  SHARED_LIMIT,
  work,
} from './process.ts';

interface Sdk {
  readonly DBOS: Dbos & { registerQueue(name: string, options: object): Promise<unknown> };
  readonly DBOSClient: {
    create(
      options: object,
    ): Promise<{ enqueue(options: object, ...input: unknown[]): Promise<unknown> }>;
  };
}

const SDK = '@dbos-inc/dbos-sdk';
const queueName = 'jobs';

const LIMITS = {
  start: { partitionConcurrency: LIMIT },
  priority: { globalConcurrency: SHARED_LIMIT },
  // A queue has partitions only with a limit on each. This one is no lower than that of the whole queue.
  turns: {
    rateLimit: { limitPerPeriod: CALLS_PER_SECOND, periodSec: 1 },
    partitionConcurrency: CALLS_PER_SECOND,
  },
};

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
        const input = order === 'turns' ? [tenant] : [];
        return client.enqueue({ workflowName: 'job', queueName, workflowID, ...place }, ...input);
      },
    };
  }

  const job = (tenant = '') =>
    DBOS.runStep(order === 'turns' ? () => call(tenant) : work, { name: 'work' });
  DBOS.registerWorkflow(job, { name: 'job' });
  const executorID = `worker-${process.pid}`;
  const quiet = { logLevel: 'error', runAdminServer: false };
  DBOS.setConfig({ name: 'jobs', ...database, executorID, ...quiet });
  await DBOS.launch();
  await DBOS.registerQueue(queueName, { ...LIMITS[order], minPollingIntervalMs: 50 });
  return { enqueue: () => Promise.reject(new Error('only the web process enqueues')) };
};

const configuration = 'polls every 50 ms instead of every second';
await runDeployment({ name: 'DBOS', version: peerVersion(SDK), configuration }, open);
