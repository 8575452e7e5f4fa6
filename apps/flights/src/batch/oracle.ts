/** DuckDB's answers to the jobs of jobs.ts. */
import { execSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));

export const INPUTS: { readonly flights: string; readonly airports: string } = {
  flights: pathOf('../dataset/node_modules/vega-datasets/data/flights-3m.parquet'),
  airports: pathOf('../dataset/node_modules/vega-datasets/data/airports.csv'),
};

const byState = (type: string): string => `
  SELECT state, origin, count(*)::DOUBLE, coalesce(sum(delay), 0)::DOUBLE
  FROM flights ${type} JOIN airports ON origin = iata
  GROUP BY ALL ORDER BY 1 NULLS LAST, 2 NULLS LAST`;

/** By the name of the job's export. */
const QUERIES = {
  groupBy: `
    SELECT origin, (epoch_ms(date) // 3600000)::DOUBLE, count(*)::DOUBLE, sum(delay)::DOUBLE
    FROM flights GROUP BY ALL ORDER BY 1, 2`,
  broadcast: byState('LEFT'),
  partitioned: byState('RIGHT'),
  sortMerge: byState('FULL'),
};

interface Connection {
  runAndReadAll(sql: string): Promise<{ getRows(): unknown[][] }>;
  closeSync(): void;
}

/** The expected output of each job, as JSON lines. The first call installs DuckDB. */
export async function expectedOutputs(): Promise<Map<string, string>> {
  const folder = pathOf('../oracle/');
  if (!existsSync(`${folder}node_modules/@duckdb/node-api`)) {
    const install = ['install', '--no-package-lock', '--ignore-scripts', '--no-audit', '--no-fund'];
    // Through a shell, because npm is a batch file on Windows.
    execSync(`npm ${install.join(' ')}`, { cwd: folder, stdio: ['ignore', 2, 2] });
  }
  const { DuckDBConnection } = createRequire(folder)('@duckdb/node-api');
  const connection: Connection = await DuckDBConnection.create();
  const quote = (path: string): string => `'${path.replaceAll("'", "''")}'`;
  const tables = `WITH flights AS (FROM read_parquet(${quote(INPUTS.flights)})),
    airports AS (FROM read_csv(${quote(INPUTS.airports)}) WHERE state <> 'CA')`;
  try {
    const outputs = new Map<string, string>();
    for (const [name, query] of Object.entries(QUERIES)) {
      const rows = (await connection.runAndReadAll(tables + query)).getRows();
      outputs.set(name, rows.map((row) => `${JSON.stringify(row)}\n`).join(''));
    }
    return outputs;
  } finally {
    connection.closeSync();
  }
}
