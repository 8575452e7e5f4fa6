/** Emmett on a private PostgreSQL, both with their defaults. */
import { peer, peerVersion, runContender } from '../contender.ts';
import { inFolder } from '../folder.ts';
import { startPostgres } from '../saga/postgres.ts';
import { commands } from './load.ts';

interface State {
  readonly balance: number;
}

interface Message {
  readonly type: string;
  readonly data: { readonly amount: number };
}

interface Store {
  close(): Promise<void>;
}

interface Emmett {
  DeciderCommandHandler(decider: {
    decide(command: Message, state: State): Message;
    evolve(state: State, event: Message): State;
    initialState(): State;
  }): (store: Store, id: string, command: Message) => Promise<unknown>;
  isExpectedVersionConflictError(error: unknown): boolean;
}

const { DeciderCommandHandler, isExpectedVersionConflictError } =
  await peer<Emmett>('@event-driven-io/emmett');
const { getPostgreSQLEventStore } = await peer<{
  getPostgreSQLEventStore(connectionString: string): Store;
}>('@event-driven-io/emmett-postgresql');

const handle = DeciderCommandHandler({
  decide: ({ data }) => ({ type: 'deposited', data }),
  evolve: ({ balance }, { data }) => ({ balance: balance + data.amount }),
  initialState: () => ({ balance: 0 }),
});

await inFolder(async (folder) => {
  const postgres = await startPostgres(folder);
  // The database that every new server has.
  const store = getPostgreSQLEventStore(postgres.url.replace('/bench?', '/postgres?'));
  try {
    const deposit = async (id: string): Promise<void> => {
      for (;;) {
        try {
          await handle(store, `account-${id}`, { type: 'deposit', data: { amount: 1 } });
          return;
        } catch (error) {
          if (!isExpectedVersionConflictError(error)) throw error;
        }
      }
    };
    // Its first use makes the tables.
    await deposit('first');
    await runContender(
      {
        name: 'Emmett',
        version: peerVersion('@event-driven-io/emmett'),
        configuration: `PostgreSQL ${postgres.version}, defaults`,
      },
      commands(deposit),
      { warmUpMs: 1_000, durationMs: 3_000 },
    );
  } finally {
    await store.close();
    // Some connections outlive the closing, and complain when the server says goodbye.
    process.on('uncaughtException', (error) => {
      if (!error.message.includes('terminating connection')) throw error;
    });
    await postgres.stop();
  }
});
