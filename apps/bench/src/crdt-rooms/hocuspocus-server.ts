import { peer } from '../contender.ts';
import { openPool, serve } from './server-process.ts';

type Extension = new (options: object) => object;
type Server = new (options: object) => { listen(): Promise<void>; address: { port: number } };

const { Server } = await peer<{ Server: Server }>('@hocuspocus/server');
const { Redis } = await peer<{ Redis: Extension }>('@hocuspocus/extension-redis');
const { Database } = await peer<{ Database: Extension }>('@hocuspocus/extension-database');

const pool = await openPool();
await pool.query('CREATE TABLE IF NOT EXISTS documents (name text PRIMARY KEY, state bytea)');
const database = new Database({
  async fetch({ documentName }: { documentName: string }) {
    const { rows } = await pool.query('SELECT state FROM documents WHERE name = $1', [
      documentName,
    ]);
    return rows[0]?.state ?? null;
  },
  async store({ documentName, state }: { documentName: string; state: Uint8Array }) {
    const upsert =
      'INSERT INTO documents VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET state = $2';
    await pool.query(upsert, [documentName, state]);
  },
});
const redis = new Redis({ host: '127.0.0.1', port: Number(process.argv[3]) });
const server = new Server({
  address: '127.0.0.1',
  port: 0,
  quiet: true,
  extensions: [redis, database],
});
await server.listen();
serve(server.address.port);
