/** The commands that use a member's settings and directory. */
import { createWriteStream } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { type Command, Option } from 'commander';
import { forceNewCluster } from '../backup/force-new-cluster.ts';
import { restoreCluster } from '../backup/restore-cluster.ts';
import { extractClusterState } from '../backup/verify-backup.ts';
import { openLocation } from './location.ts';
import { serve } from './serve.ts';
import { action, type Session } from './session.ts';
import { loadSettings } from './settings.ts';
import { linesOf } from './terminal.ts';

interface LocalOptions {
  readonly config?: string;
}

const SETTINGS = `
Each setting is a field of the file or a variable, such as adminToken and DS_CLUSTER_ADMIN_TOKEN:
  name, directory          the cluster's name, and this member's data directory
  self, members            this member, and all of them: a=ws://10.0.0.1:7100,b=...
  key, token, adminToken   the secrets of members, clients and this command; or keyFile, ...
  zone, nonVoters          this member's failure domain, and the members that do not vote
  listen, http             [HOST:]PORT to bind; by default the member's port, and 1000 above it
  tlsCert, tlsKey, tlsCa   PEM files
  merges                   a module that exports the stores' merge functions`;

export function addLocalCommands(program: Command): void {
  const local = (usage: string, description: string): Command =>
    program
      .command(usage)
      .description(description)
      .addOption(
        new Option('-c, --config <file>', 'a JSON file of settings').env('DS_CLUSTER_CONFIG'),
      )
      .addHelpText('after', SETTINGS);
  local('serve', 'Runs a member, with /ready, /metrics and a status page.').action(
    action(async (session, { config }: LocalOptions) => {
      await serve(await loadSettings(config, process.env), session.isJson, session.signal);
    }),
  );
  local(
    'restore-state <location>',
    "Creates a new cluster's first member with the backup's own keys and journal.",
  ).action(action(restoreState));
  local(
    'force-new-cluster',
    'Makes a stopped member the only voter, after a majority is permanently lost.',
  ).action(action(forceNew));
}

async function restoreState(
  session: Session,
  where: string,
  { config }: LocalOptions,
): Promise<void> {
  const { name, directory, self } = (await loadSettings(config, process.env)).member;
  const location = await openLocation(where);
  const scratch = await mkdtemp(join(tmpdir(), 'ds-cluster-'));
  try {
    const file = join(scratch, 'state');
    await pipeline(extractClusterState(location.read()), createWriteStream(file));
    session.signal.throwIfAborted();
    const result = await restoreCluster({ file, name, directory, self });
    const next = "start all members, the others with empty directories, and then run 'restore'";
    await session.print(result, linesOf(`restored the keys and the journal; ${next}`));
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

async function forceNew(session: Session, { config }: LocalOptions): Promise<void> {
  const { name, directory, self } = (await loadSettings(config, process.env)).member;
  const consequence =
    "Writes to the cluster's own keys that this member lacks will be lost, and the lost members " +
    'must never start with their data again.';
  await session.confirm(consequence, name);
  const result = await forceNewCluster({ name, directory, self });
  await session.print(result, linesOf(`kept all writes up to version ${result.keptVersion}`));
}
