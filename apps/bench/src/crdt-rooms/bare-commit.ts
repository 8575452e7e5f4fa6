/** The least that a durable keystroke costs: one commit, its notification, and one read elsewhere. */
import { type EventEmitter, once } from 'node:events';
import { peer } from '../contender.ts';

interface Client extends EventEmitter {
  connect(): Promise<void>;
  query(text: string, values?: unknown[]): Promise<unknown>;
  end(): Promise<void>;
}

export interface BareCommit {
  /** Returns the delay of one record, in ms. */
  measure(): Promise<number>;
  close(): Promise<unknown>;
}

export async function openBareCommit(host: string): Promise<BareCommit> {
  const { default: pg } = await peer<{ default: { Client: new (options: object) => Client } }>(
    'pg',
  );
  const writer = new pg.Client({ host, user: 'postgres' });
  const reader = new pg.Client({ host, user: 'postgres' });
  await Promise.all([writer.connect(), reader.connect()]);
  await reader.query(
    'CREATE TABLE IF NOT EXISTS bare (id serial PRIMARY KEY, key text); LISTEN bare',
  );
  const insert = "INSERT INTO bare (key) VALUES ($1) RETURNING pg_notify('bare', id::text)";
  return {
    async measure() {
      const startMs = performance.now();
      const read = once(reader, 'notification').then(([{ payload }]) =>
        reader.query('SELECT key FROM bare WHERE id = $1', [payload]),
      );
      await Promise.all([writer.query(insert, ['e']), read]);
      return performance.now() - startMs;
    },
    close: () => Promise.all([writer.end(), reader.end()]),
  };
}
