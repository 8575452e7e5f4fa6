/**
 * PouchDB on LevelDB. It has no option to sync its writes, so only our side is durable.
 *
 * 100,000 changes would take it about half a minute per round, so it gets `--pouchdb-changes` of them,
 * and the rates are compared.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { RoundReport } from '../bench.ts';
import { peer, peerVersion } from '../contender.ts';
import { type Leaders, measureCatchUp } from './catch-up.ts';

interface Database {
  bulkDocs(documents: object[]): Promise<unknown>;
  info(): Promise<{ doc_count: number }>;
  close(): Promise<void>;
  replicate: { from(source: Database, options: { batch_size: number }): Promise<unknown> };
}

/** Its default is 100. */
const BATCH_SIZE = 1_000;

const { default: PouchDB } = await peer<{ default: new (path: string) => Database }>(
  'pouchdb-node',
);
const changes = Number(parseArgs({ strict: false }).values['pouchdb-changes']);
if (!(Number.isInteger(changes) && changes > 0)) {
  throw new RangeError(`--pouchdb-changes must be a positive integer, got ${changes}`);
}

async function open(folder: string): Promise<Leaders> {
  const [source, target] = [
    new PouchDB(join(folder, 'source')),
    new PouchDB(join(folder, 'target')),
  ];
  await target.info();
  return {
    write: (entries) => source.bulkDocs(entries.map(([_id, value]) => ({ _id, value }))),
    catchUp: () => target.replicate.from(source, { batch_size: BATCH_SIZE }),
    count: async () => (await target.info()).doc_count,
    close: () => Promise.all([source.close(), target.close()]),
  };
}

const report: RoundReport = {
  name: 'PouchDB',
  version: peerVersion('pouchdb-node'),
  configuration: `${changes} changes, batch_size ${BATCH_SIZE}, LevelDB without sync, one process`,
  figures: await measureCatchUp(open, changes),
};
console.log(JSON.stringify(report));
