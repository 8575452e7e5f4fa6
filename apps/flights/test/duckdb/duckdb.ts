/** DuckDB, which `.ci/run` and `npm run demo -- flights --batch` install in `oracle/`. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

const FOLDER = fileURLToPath(new URL('../../oracle/', import.meta.url));

export const isAbsent: boolean = !existsSync(`${FOLDER}node_modules/@duckdb/node-api`);
if (isAbsent && process.env.CI === 'true') {
  throw new Error(`DuckDB is not installed: run npm install in ${FOLDER}`);
}

export interface DuckDb {
  query(sql: string): Promise<unknown[][]>;
  close(): void;
}

export async function openDuckDb(): Promise<DuckDb> {
  const { DuckDBInstance } = createRequire(FOLDER)('@duckdb/node-api');
  const settings = { threads: '1', autoinstall_known_extensions: 'false' };
  const instance = await DuckDBInstance.create(':memory:', settings);
  const connection = await instance.connect();
  return {
    query: async (sql) => (await connection.runAndReadAll(sql)).getRows(),
    close() {
      connection.closeSync();
      instance.closeSync();
    },
  };
}

export function quote(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}
