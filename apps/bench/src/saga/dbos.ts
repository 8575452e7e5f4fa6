/** DBOS on a private PostgreSQL, both with their defaults. */
import { peer, peerVersion } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { measure, readmeRows } from './load.ts';
import { startPostgres } from './postgres.ts';

export interface Dbos {
  setConfig(config: object): void;
  registerWorkflow<T>(run: () => Promise<T>, options: { readonly name: string }): () => Promise<T>;
  runStep<T>(run: () => Promise<T>, options: { readonly name: string }): Promise<T>;
  startWorkflow<T>(
    workflow: () => Promise<T>,
    options: { readonly workflowID: string },
  ): () => Promise<{ getResult(): Promise<T> }>;
  recv(topic: string, timeoutSeconds: number): Promise<unknown>;
  send(workflowID: string, message: unknown, topic: string): Promise<void>;
  launch(): Promise<void>;
  shutdown(): Promise<void>;
}

const { DBOS } = await peer<{ DBOS: Dbos }>('@dbos-inc/dbos-sdk');

await inFolder(async (folder) => {
  const postgres = await startPostgres(folder);
  try {
    DBOS.setConfig({ name: 'bench', systemDatabaseUrl: postgres.url, logLevel: 'error' });
    const step = async (): Promise<string> => 'done';
    const order = DBOS.registerWorkflow(
      async () => {
        for (const name of ['stock', 'payment', 'parcel']) await DBOS.runStep(step, { name });
      },
      { name: 'order' },
    );
    const readmeOrder = DBOS.registerWorkflow(
      async () => {
        await DBOS.runStep(step, { name: 'reserve' });
        for (let tries = 0; tries < 3; tries++) {
          const card = await DBOS.recv('card', 86_400);
          if (card === null) break;
          const isPaid = await DBOS.runStep(async () => card === 'good', { name: 'charge' });
          if (isPaid) return DBOS.runStep(async () => 'sent', { name: 'ship' });
        }
        throw new Error('not paid');
      },
      { name: 'readme-order' },
    );
    await DBOS.launch();
    const about = {
      name: 'DBOS',
      version: peerVersion('@dbos-inc/dbos-sdk'),
      configuration: `PostgreSQL ${postgres.version}, defaults`,
    };
    const run = async (workflowID: string): Promise<unknown> => {
      const handle = await DBOS.startWorkflow(order, { workflowID })();
      return handle.getResult();
    };
    const runReadme = async (workflowID: string): Promise<unknown> => {
      const handle = await DBOS.startWorkflow(readmeOrder, { workflowID })();
      for (const card of ['expired', 'good']) await DBOS.send(workflowID, card, 'card');
      return handle.getResult();
    };
    await measure(about, run, run, readmeRows(runReadme, runReadme));
    await DBOS.shutdown();
  } finally {
    await postgres.stop();
  }
});
