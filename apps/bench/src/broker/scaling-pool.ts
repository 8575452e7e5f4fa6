/** A pool that counts its queries and bytes. It is small, so that 21 of them fit the server's 100 connections. */
import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import type { PostgresClient, PostgresPool } from '@ds/journal/postgres';
import { peer } from '../contender.ts';

interface Pool extends PostgresPool {
  queries: number;
  bytesRead: number;
  on(event: 'connect', listener: (client: PostgresClient) => void): void;
  end(): Promise<void>;
}

export async function openPool(host: string): Promise<Pool> {
  const { default: pg } = await peer<{ default: { Pool: new (options: object) => Pool } }>('pg');
  const pool = new pg.Pool({ host, user: 'postgres', max: 4 });
  pool.queries = 0;
  pool.bytesRead = 0;
  pool.on('connect', (client) => {
    const { connection } = client as unknown as { connection: EventEmitter & { stream: Socket } };
    connection.stream.on('data', (chunk: Buffer) => {
      pool.bytesRead += chunk.length;
    });
    // Replacing `query` would keep the journal from preparing its statements.
    connection.prependListener('readyForQuery', () => {
      pool.queries += 1;
    });
  });
  return pool;
}
