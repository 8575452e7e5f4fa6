/**
 * Opens the journal named on the command line, and never creates one. Storage engines and the
 * database client are loaded from the user's project.
 */
import { hasStore, isPostgresUrl, openPool, openStoreIn } from '@ds/internal/command';
import { type Journal, openJournal } from '@ds/journal';
import { openPostgresJournal, type PostgresPool } from '@ds/journal/postgres';
import type { KeyValueStore } from '@ds/storage';
import { nodeFileSystem } from '@ds/storage/node';

type Use = (journal: Journal<never>) => Promise<void>;

interface Pool extends PostgresPool {
  query(text: string, values: unknown[]): Promise<{ readonly rows: readonly unknown[] }>;
}

/** The keys that an embedded journal reserves in its store. */
const JOURNAL_PREFIX = Uint8Array.of(0x00, 0x6a);

/** With `readOnly`, a directory is neither locked nor modified. */
export async function withJournal(
  place: string,
  { schema, readOnly }: { readonly schema: string | undefined; readonly readOnly: boolean },
  use: Use,
): Promise<void> {
  if (isPostgresUrl(place)) return withDatabase(place, schema ?? 'journal', use);
  // The rest of a URL may hold a password.
  const [scheme] = /^[\w+.-]+:\/\//.exec(place) ?? [];
  if (scheme)
    throw new Error(
      `JOURNAL must be a directory, a member's http:// URL or a postgres:// URL, got ${scheme}...`,
    );
  if (schema !== undefined) throw new Error('--schema requires a postgres:// URL');
  if (!hasStore(place)) {
    throw new Error(`there is no store in ${place}; name the directory of the journal`);
  }
  const store = await openStoreIn<KeyValueStore>(place, { fileSystem: nodeFileSystem(), readOnly });
  try {
    if ([...store.range({ prefix: JOURNAL_PREFIX, limit: 1 })].length === 0) {
      throw new Error(`the store in ${place} holds no journal; name the directory of the journal`);
    }
    await useAndClose((await openJournal({ store })) as Journal<never>, use);
  } finally {
    await store.close();
  }
}

async function withDatabase(connectionString: string, schema: string, use: Use): Promise<void> {
  const pool = await openPool<Pool>(connectionString);
  try {
    const { rows } = await pool.query(
      "SELECT FROM pg_tables WHERE schemaname = $1 AND tablename = 'records'",
      [schema],
    );
    if (rows.length === 0) {
      throw new Error(`there is no journal in schema ${schema}; name its schema with --schema`);
    }
    await useAndClose((await openPostgresJournal({ pool, schema })) as Journal<never>, use);
  } finally {
    await pool.end();
  }
}

async function useAndClose(journal: Journal<never>, use: Use): Promise<void> {
  try {
    await use(journal);
  } finally {
    await journal.close();
  }
}
