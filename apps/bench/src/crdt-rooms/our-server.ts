import { Rooms } from '@ds/crdt/rooms';
import { openPostgresJournal } from '@ds/journal/postgres';
import { openClientListener } from '@ds/transport-ws';
import { openPool, serve } from './server-process.ts';

const journal = await openPostgresJournal({ pool: await openPool() });
const transport = await openClientListener({
  self: 'rooms',
  listen: { host: '127.0.0.1', port: 0 },
  authenticate: (id) => ({ id }),
});
new Rooms({ transport, journal, access: () => 'write' });
serve(transport.port as number);
