/** Loads storage engines and database clients from the user's project, in the working directory. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';

interface PgPool {
  on(event: 'error', listener: () => void): void;
  end(): Promise<void>;
}

export async function importInstalled<Module>(name: string): Promise<Module> {
  let file: string;
  try {
    file = createRequire(join(process.cwd(), 'package.json')).resolve(name);
  } catch (cause) {
    throw new Error(`${name} is not installed; run npm i ${name}`, { cause });
  }
  return (await import(pathToFileURL(file).href)) as Module;
}

export function isPostgresUrl(text: string): boolean {
  return /^postgres(ql)?:/.test(text);
}

export async function openPool<Pool>(connectionString: string): Promise<Pool & PgPool> {
  type Pg = { default: { Pool: new (options: object) => Pool & PgPool } };
  const pg = await importInstalled<Pg>('pg');
  const pool = new pg.default.Pool({ connectionString, connectionTimeoutMillis: 10_000 });
  // Ignores errors of idle connections. A query reports its own failure.
  pool.on('error', () => {});
  return pool;
}

export function hasStore(directory: string): boolean {
  return hasBtree(directory) || existsSync(join(directory, 'lsm-current'));
}

/** Opens a directory with the engine that wrote it, and an empty one as an LSM tree. */
export async function openStoreIn<Store>(directory: string, options: object): Promise<Store> {
  const [engine, open] = hasBtree(directory)
    ? ['@ds/storage-btree', 'openBtreeStore']
    : ['@ds/storage-lsm', 'openLsmStore'];
  const module = await importInstalled<Record<string, (options: object) => Promise<Store>>>(engine);
  return module[open]!({ directory, ...options });
}

function hasBtree(directory: string): boolean {
  return existsSync(join(directory, 'tree.data'));
}
