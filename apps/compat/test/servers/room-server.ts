/** A room server in a process of its own, on PostgreSQL or as a member of a cluster. */
import { type OpenClusterOptions, openCluster } from '@ds/cluster';
import { Rooms } from '@ds/crdt/rooms';
import { openPostgresJournal } from '@ds/journal/postgres';
import { openClientListener } from '@ds/transport-ws';
import pg from 'pg';
import { schema } from './room-client.ts';

export interface RoomServerSettings {
  readonly port: number;
  readonly postgres?: string;
  readonly cluster?: OpenClusterOptions;
}

const { port, postgres, cluster }: RoomServerSettings = JSON.parse(process.argv[2]!);
process.on('disconnect', () => process.exit());

const journal = cluster
  ? (await openCluster(cluster)).journal
  : await openPostgresJournal({ pool: new pg.Pool({ host: postgres, user: 'postgres' }) });
const transport = await openClientListener({
  self: 'rooms',
  listen: { host: '127.0.0.1', port },
  authenticate: (id) => ({ id }),
});
// A character counts as 30 bytes of memory.
const rooms = new Rooms({ transport, journal, access: () => 'write', maxDocumentBytes: 2 ** 30 });
process.on('message', async () => {
  await rooms.change('room', schema, ({ items }) => {
    if (![...items].some(({ name }) => name === 'template')) items.push({ name: 'template' });
  });
  process.send?.('changed');
});
process.send?.('listening');
