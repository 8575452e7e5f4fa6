/** What the servers of both contenders have in common: a pool, and reports of their memory. */
import type { PostgresPool } from '@ds/journal/postgres';
import { peer } from '../contender.ts';

export interface Pool extends PostgresPool {
  query(text: string, values?: unknown[]): Promise<{ rows: Record<string, unknown>[] }>;
}

export async function openPool(): Promise<Pool> {
  const { default: pg } = await peer<{ default: { Pool: new (options: object) => Pool } }>('pg');
  return new pg.Pool({ host: process.argv[2], user: 'postgres' });
}

/** Tells the parent the port, and then answers each message with the bytes in use. */
export function serve(port: number): void {
  process.on('disconnect', () => process.exit());
  process.on('message', () => {
    // The buffers that one collection finds dead are still counted until the next one.
    globalThis.gc?.();
    globalThis.gc?.();
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    process.send?.(heapUsed + arrayBuffers);
  });
  process.send?.(port);
}
