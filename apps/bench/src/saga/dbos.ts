/** DBOS on a private PostgreSQL, both with their defaults. */
import { peer, peerVersion } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { measure } from './load.ts';
import { startPostgres } from './postgres.ts';

interface Dbos {
  setConfig(config: object): void;
  registerWorkflow<T>(run: () => Promise<T>, options: { readonly name: string }): () => Promise<T>;
  runStep<T>(run: () => Promise<T>, options: { readonly name: string }): Promise<T>;
  startWorkflow<T>(
    workflow: () => Promise<T>,
    options: { readonly workflowID: string },
  ): () => Promise<{ getResult(): Promise<T> }>;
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
    await measure(about, run, run);
    await DBOS.shutdown();
  } finally {
    await postgres.stop();
  }
});
