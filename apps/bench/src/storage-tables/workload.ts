/**
 * Users of about 150 bytes, with a key, a unique index and an index of two fields, in a scattered order.
 *
 * Writes come in transactions of 100 that do not wait for a sync. Their time includes the close, so
 * that deferred work counts. An update moves each user to another team. The reads follow a reopen and
 * one untimed pass. The whole workload first runs on a small store, to warm up the compiler.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { RoundReport } from '../bench.ts';
import { inFolder } from '../folder.ts';

export const SETTINGS = { records: '50000' } as const;
export const ROWS = {
  insert: 'insert',
  update: 'update',
  byKey: 'get by key',
  byUnique: 'get by unique index',
  page: 'page of 20 by index',
  build: 'records added to a new index',
} as const;

export const PAGE = 20;
const PAGES = 5_000;
const BATCH = 100;
const TEAMS = 500;
const WARM_UP_RECORDS = TEAMS * PAGE;
/** A prime, so that its multiples reach every id. */
const STRIDE = 7_919;

export interface User {
  readonly id: number;
  readonly email: string;
  readonly team: string;
  readonly joinedAt: number;
  readonly name: string;
  readonly note: string;
}

export interface Users {
  /** Inserts or replaces, in one transaction. */
  putAll(users: readonly User[]): unknown;
  byId(id: number): User | undefined;
  byEmail(email: string): User | undefined;
  /** The first members, by `joinedAt`. */
  byTeam(team: string): User[];
  close(): unknown;
}

export interface Contender extends Omit<RoundReport, 'figures'> {
  open(path: string): Users | Promise<Users>;
  /** Opens the store with a further index on `name`, and closes it. */
  addIndex?(path: string): unknown;
}

export async function runTables({ open, addIndex, ...about }: Contender): Promise<void> {
  const options = { records: { type: 'string', default: SETTINGS.records } } as const;
  const records = Number(parseArgs({ options }).values.records);
  const figures = await inFolder(async (folder) => {
    await measure({ open, addIndex }, join(folder, 'warm-up'), WARM_UP_RECORDS);
    return measure({ open, addIndex }, join(folder, 'db'), records);
  });
  console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
}

async function measure(
  { open, addIndex }: { open: Contender['open']; addIndex: Contender['addIndex'] },
  path: string,
  records: number,
): Promise<Record<string, number>> {
  const figures: Record<string, number> = {};
  const time = async (name: string, count: number, work: () => unknown): Promise<void> => {
    const startMs = performance.now();
    await work();
    figures[name] = count / (performance.now() - startMs);
  };
  const ids = Array.from({ length: records }, (_, at) => (at * STRIDE) % records);

  for (const [version, name] of [ROWS.insert, ROWS.update].entries()) {
    const db = await open(path);
    await time(name, records, async () => {
      for (let at = 0; at < records; at += BATCH) {
        await db.putAll(ids.slice(at, at + BATCH).map((id) => userOf(id, version)));
      }
      await db.close();
    });
  }

  const db = await open(path);
  const reads: [name: string, count: number, isRight: (at: number) => boolean][] = [
    [ROWS.byKey, records, (at) => db.byId(ids[at]!)?.id === ids[at]],
    [ROWS.byUnique, records, (at) => db.byEmail(emailOf(ids[at]!))?.id === ids[at]],
    [ROWS.page, PAGES, (at) => db.byTeam(`team-${at % TEAMS}`).length === PAGE],
  ];
  for (const [name, count, isRight] of reads) {
    const readAll = (): void => {
      for (let at = 0; at < count; at += 1) if (!isRight(at)) throw new Error(`${name} is wrong`);
    };
    readAll();
    await time(name, count, readAll);
  }
  await db.close();

  if (addIndex !== undefined) await time(ROWS.build, records, () => addIndex(path));
  return figures;
}

const emailOf = (id: number): string => `user-${id}@example.com`;

function userOf(id: number, version: number): User {
  const team = `team-${(id + version) % TEAMS}`;
  const note = 'x'.repeat(40);
  return { id, email: emailOf(id), team, joinedAt: 1.7e12 + id, name: `User ${id}`, note };
}
