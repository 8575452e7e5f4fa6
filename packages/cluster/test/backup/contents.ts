/** Backups in memory, and their records as text. */
import { visitBackup } from '../../src/operator/backup/verify-backup.ts';

export const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('latin1');

export async function collect(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array[]> {
  const all: Uint8Array[] = [];
  for await (const chunk of chunks) all.push(chunk);
  return all;
}

/** By store and key: the values, sorted and joined by '|'. */
export async function contentsOf(
  backup: Iterable<Uint8Array>,
): Promise<Record<string, Record<string, string>>> {
  const stores: Record<string, Record<string, string>> = {};
  await visitBackup(backup, ({ name }, records) => {
    const store = (stores[name] ??= {});
    for (const { key, values } of records) {
      if (textOf(key) in store) throw new Error(`the backup has '${textOf(key)}' twice`);
      store[textOf(key)] = values.map(textOf).sort().join('|');
    }
  });
  return stores;
}
