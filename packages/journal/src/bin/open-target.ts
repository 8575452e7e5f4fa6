/**
 * Opens the journal named on the command line: a directory, a database or a remote process. Storage
 * engines, database clients and transports are loaded from the user's project.
 */
import { readFileSync } from 'node:fs';
import { argument } from '@ds/internal';
import {
  hasStore,
  importInstalled,
  isPostgresUrl,
  openPool,
  openStoreIn,
  whyNoSecretFile,
} from '@ds/internal/command';
import { schemaName } from '@ds/internal/postgres';
import type { KeyValueStore } from '@ds/storage';
import { nodeFileSystem } from '@ds/storage/node';
import type { Transport } from '@ds/transport';
import type { PostgresClient, PostgresPool } from '../postgres.ts';
import { connectJournal } from '../remote.ts';
import { postgresTarget } from './postgres-target.ts';
import { remoteTarget } from './remote-target.ts';
import { storeTarget } from './store-target.ts';
import type { Target } from './target.ts';

export interface TargetOptions {
  /** For a remote journal: the server's node name, and the file with the cluster key. */
  readonly node?: string | undefined;
  readonly key?: string | undefined;
  /** For a database: the schema of the journal. */
  readonly schema?: string | undefined;
  /** Whether to create the journal if it does not exist. */
  readonly mayBegin: boolean;
  /** Whether a directory is neither locked nor modified. */
  readonly readOnly: boolean;
}

export async function openTarget(place: string, options: TargetOptions): Promise<Target> {
  if (isPostgresUrl(place)) {
    const schema = argument('--schema', options.schema ?? 'journal', schemaName);
    return postgresTarget(await openPool<PostgresPool & Pick<PostgresClient, 'on'>>(place), schema);
  }
  if (options.schema !== undefined) throw new Error('--schema requires a postgres:// URL');
  if (/^wss?:/.test(place)) return connect(place, options);
  const { mayBegin, readOnly } = options;
  if (!hasStore(place) && !mayBegin) throw new Error(`there is no store in ${place}`);
  const fileSystem = nodeFileSystem();
  return storeTarget(await openStoreIn<KeyValueStore>(place, { fileSystem, readOnly }));
}

async function connect(url: string, { node, key }: TargetOptions): Promise<Target> {
  if (node === undefined || key === undefined) {
    throw new Error('a remote journal requires --node NAME and --key FILE');
  }
  const problem = whyNoSecretFile(key);
  if (problem !== undefined) throw new Error(`cannot read --key: ${problem}`);
  const { openWebSocketTransport } = await importInstalled<{
    openWebSocketTransport(options: object): Promise<Transport>;
  }>('@ds/transport-ws');
  const transport = await openWebSocketTransport({
    self: `journal-${process.pid}`,
    peers: { [node]: url },
    key: new Uint8Array(readFileSync(key)),
  });
  const journal = connectJournal({ transport, to: node });
  return remoteTarget(journal, async () => {
    await journal.close();
    await transport.close();
  });
}
