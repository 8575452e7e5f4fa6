/** Builds `ds-journal` into a temporary project that has the storage engine installed. */
import { type SpawnSyncOptions, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Journal, JournalRecord, ReadOptions } from '@ds/journal';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect } from 'vitest';
// @boundaries-ignore how programs are built for tests is decided once, at the root
import program from '../../../scripts/build/program.ts';

export interface Cli {
  readonly folder: string;
  /** Returns standard output, or throws with standard error. */
  run(args: readonly string[], input?: string | Uint8Array, options?: SpawnSyncOptions): string;
}

const source = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

export function useCli({ withPg = false }: { readonly withPg?: boolean } = {}): Cli {
  const folder = mkdtempSync(join(tmpdir(), 'ds-journal-'));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  beforeAll(async () => {
    const engine = join(folder, 'node_modules/@ds/storage-lsm');
    mkdirSync(engine, { recursive: true });
    writeFileSync(join(engine, 'package.json'), '{ "main": "index.mjs" }');
    await build(program({ index: source('../../storage-lsm/src/index.ts') }, engine));
    await build(program({ bin: source('../src/bin.ts') }, folder));
    if (withPg)
      symlinkSync(realpathSync(source('../node_modules/pg')), join(folder, 'node_modules/pg'));
  }, 120_000);
  return {
    folder,
    run(args, input = '', options = {}) {
      const { status, stdout, stderr } = spawnSync(
        process.execPath,
        [join(folder, 'bin.mjs'), ...args],
        {
          cwd: folder,
          input,
          maxBuffer: 2 ** 26,
          // Omits NODE_PATH, which would expose the packages of other projects.
          env: { PATH: process.env.PATH },
          ...options,
        },
      );
      if (status !== 0) throw new Error(String(stderr));
      return String(stdout);
    },
  };
}

/** Leaves gaps in positions, a trimmed stream, tombstones, a recreated stream and a checkpoint. */
export async function fillJournal(journal: Journal<never>): Promise<void> {
  for (let n = 0; n < 45; n += 1) {
    await journal.append([
      { stream: 'log/web', records: [{ type: 'hit', data: { n, by: 'Zoë\0' }, id: `hit-${n}` }] },
      {
        stream: `order/${n % 3}`,
        records: [{ type: 'placed', data: Uint8Array.of(n), metadata: { n } }],
      },
    ]);
    if (n === 20) await journal.deleteStream('order/1');
  }
  await journal.retain('log/web', { maxRecords: 24 });
  await journal.deleteStream('order/2');
  await journal.moveCheckpoint('mailer', { from: 0, to: 60, category: 'order' });
}

/** Everything that a caller can observe of such a journal, also after further changes. */
export async function observe(journal: Journal<never>): Promise<unknown[]> {
  // A copy skips positions before its first append, so the later ones are counted from there.
  let firstNew = Number.POSITIVE_INFINITY;
  const comparable = (position: number) =>
    position < firstNew ? position : firstNew - position - 1;
  const read = async (options: ReadOptions): Promise<unknown> => {
    const records: Omit<JournalRecord, 'recordedAt'>[] = [];
    try {
      for await (const page of journal.read(options)) {
        records.push(
          ...page.map(({ recordedAt: _, ...record }) => ({
            ...record,
            position: comparable(record.position),
          })),
        );
      }
      return records;
    } catch (error) {
      return (error as { code: string }).code;
    }
  };
  const readAll = (): Promise<unknown[]> =>
    Promise.all(
      [{}, { stream: 'log/web' }, { stream: 'order/1' }, { category: 'log' }, { category: 'order' }]
        .flatMap((of) => [
          of,
          { ...of, reverse: true },
          { ...of, after: 2 },
          { ...of, after: 23 },
          { ...of, sinceMs: 1 },
        ])
        .map(read),
    );
  const records = ['hit-44', 'hit-0', 'new'].map((id) => ({ type: 'hit', id }));
  const before = [await readAll(), await journal.checkpoint('mailer')];
  const { position, ...appended } = await journal.append([
    { stream: 'log/web', records, expectedVersion: 45 },
  ]);
  firstNew = position - appended.added + 1;
  return [
    ...before,
    appended,
    await journal.retain('log/web', { maxRecords: 20 }),
    await readAll(),
    await journal.deleteStream('log/web'),
    await readAll(),
  ];
}

/** Checks a journal that was imported from the export of `source`, as if that had then lost a record. */
export async function expectNoRepeat(source: Journal<never>, copy: Journal<never>): Promise<void> {
  const write = [{ stream: 'late', records: [{ type: 't' }] }];
  const lost = await source.append(write);
  expect((await copy.append(write)).position).toBeGreaterThan(lost.position);
  await expect(Array.fromAsync(copy.read({ after: lost.position }))).rejects.toMatchObject({
    isHistoryLost: true,
  });
}
