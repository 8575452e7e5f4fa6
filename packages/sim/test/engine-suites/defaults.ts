/** What a program gets from an engine's opener without passing any option. */
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SimDisk, seededRandom } from '@ds/sim';
import { type OpenerOptions, StorageError, type TypedStore } from '@ds/storage';
import { describe, expect, it, onTestFinished } from 'vitest';

type Open<Db> = (directory: string, options?: OpenerOptions<'json'>) => Promise<Db>;
/** Sets the key `['n']` to `n`, or deletes it. */
type Write<Db> = (db: Db, n: number) => Promise<unknown>;

export interface Defaults<Db extends TypedStore> {
  readonly open: Open<Db>;
  /** The engine's own calls that set the key `['n']` to `n`. */
  readonly writes?: readonly Write<Db>[];
  /** Opens a store of bytes whose buffers are small, so that its files are reused. */
  openTiny(directory: string): Promise<TypedStore['store']>;
}

const KEY = ['n'];

export function describeDefaults<Db extends TypedStore>(engine: Defaults<Db>): void {
  describe('durability', () => describeDurability(engine));
  describe('the directory', () => describeDirectory(engine.open));
  describe('purge', () => describePurge(engine.openTiny));
}

function describeDurability<Db extends TypedStore>({ open, writes = [] }: Defaults<Db>): void {
  const puts: Write<Db>[] = [
    (db, n) => db.put(KEY, n),
    (db, n) => db.put(KEY, n, { blockingSync: true }),
    (db, n) => db.write([{ type: 'put', key: KEY, value: n }]),
    ...writes,
  ];
  const deletions: Write<Db>[] = [
    (db) => db.delete(KEY),
    (db) => db.deleteRange({ prefix: KEY }),
    (db) => db.clear(),
  ];
  const steps = [
    ...puts.map((write, n) => ({ write, value: n })),
    ...deletions.flatMap((write, n) => [
      { write: puts[0]!, value: 100 + n },
      { write, value: undefined },
    ]),
  ];

  it.each(['none', 'random'] as const)(
    'a power loss at any disk call loses no resolved write (unsynced data kept: %s)',
    async (loss) => {
      for (let call = 0, isComplete = false; !isComplete; call += 1) {
        const disk = new SimDisk({ random: seededRandom(call) });
        disk.onCall(({ index }) => {
          if (index !== call) return 'ok';
          disk.crash(loss);
          throw new StorageError('STORAGE_CLOSED', 'the power has failed');
        });
        let resolved = 0;
        try {
          const db = await open('data', { fileSystem: disk.fileSystem() });
          for (const { write, value } of steps) {
            await write(db, value!);
            resolved += 1;
          }
        } catch (error) {
          if (disk.status().crashes === 0) throw error;
        }
        isComplete = disk.status().crashes === 0;
        disk.onCall(undefined);
        disk.crash(loss);

        const db = await open('data', { fileSystem: disk.fileSystem() });
        const allowed = [steps[resolved - 1], steps[resolved] ?? steps.at(-1)];
        expect(
          allowed.map((step) => step?.value),
          `call ${call}`,
        ).toContain(db.get(KEY));
        await db.close();
      }
    },
  );

  const syncsOf = async (options: OpenerOptions<'json'>, work: (db: Db) => Promise<unknown>) => {
    const disk = new SimDisk({ random: seededRandom(1), defer: (_, fire) => setImmediate(fire) });
    const db = await open('data', { ...options, fileSystem: disk.fileSystem() });
    const before = disk.status().reached.datasync!;
    await work(db);
    const syncs = disk.status().reached.datasync! - before;
    await db.close();
    return syncs;
  };

  it("a write's own `durable` overrides that of its store", async () => {
    expect(await syncsOf({}, (db) => db.put(KEY, 1, { durable: false }))).toBe(0);
    expect(await syncsOf({ durable: false }, (db) => db.put(KEY, 1))).toBe(0);
    expect(await syncsOf({ durable: false }, (db) => db.put(KEY, 1, { durable: true }))).toBe(1);
  });

  it.each(puts.map((write, n) => [n, write] as const))(
    '64 concurrent writers share their syncs (call %d)',
    async (_, write) => {
      const writer = async (db: Db): Promise<void> => {
        for (let n = 0; n < 16; n += 1) await write(db, n);
      };
      const all = (db: Db) => Promise.all(Array.from({ length: 64 }, () => writer(db)));
      expect(await syncsOf({}, all)).toBeLessThanOrEqual(33);
    },
  );
}

function describeDirectory(open: Open<TypedStore>): void {
  const modeOf = (path: string): number => statSync(path).mode & 0o777;

  it.skipIf(process.platform === 'win32')(
    'is private, unless it existed or is a parent',
    async () => {
      const root = temporaryDirectory();
      mkdirSync(join(root, 'existing'));
      const usual = modeOf(join(root, 'existing'));
      for (const path of ['existing', 'a/b/new']) await (await open(join(root, path))).close();
      const modes = ['existing', 'a', 'a/b', 'a/b/new'].map((path) => modeOf(join(root, path)));
      expect(modes).toEqual([usual, usual, usual, 0o700]);
    },
  );

  it('has one writer at a time, and the next waits for up to `lockTimeoutMs`', async () => {
    const directory = temporaryDirectory();
    const first = await open(directory);
    await expect(open(directory, { lockTimeoutMs: 60 })).rejects.toMatchObject({
      code: 'STORAGE_LOCKED',
    });
    const waiting = open(directory, { lockTimeoutMs: 60_000 });
    await first.put(KEY, 1);
    await first.close();
    const second = await waiting;
    expect(second.get(KEY)).toBe(1);
    await second.close();
  });
}

function describePurge(open: Defaults<TypedStore>['openTiny']): void {
  const key = Buffer.from('key 50 secret');
  const filesWith = (directory: string, secret: Buffer): string[] =>
    readdirSync(directory, { withFileTypes: true })
      .filter((each) => each.isFile() && readFileSync(join(directory, each.name)).includes(secret))
      .map(({ name }) => name);

  it.each([0, 3, 40, 400])(
    'leaves no old value in any file after %d other writes',
    async (count) => {
      const directory = temporaryDirectory();
      const store = await open(directory);
      const others = new Map<string, Buffer>();
      const writeOthers = async (): Promise<void> => {
        for (let n = 0; n < count; n += 1) {
          const name = `key ${(n * 37) % 100}`;
          others.set(name, Buffer.alloc(n % 5 === 0 ? 600 : 40, n));
          await store.write([{ type: 'put', key: Buffer.from(name), value: others.get(name)! }]);
        }
      };
      const secrets = [randomBytes(32), randomBytes(32)];
      await store.write([{ type: 'put', key, value: secrets[0]! }]);
      const snapshot = store.snapshot();
      await store.write([{ type: 'put', key, value: secrets[1]! }]);
      await writeOthers();
      await store.write([{ type: 'delete', key }], { durable: true });
      await writeOthers();
      // After many writes, its space may have been reused.
      if (count < 10) expect(filesWith(directory, secrets[0]!)).not.toEqual([]);

      const purged = store.purge!(key);
      await writeOthers();
      expect(snapshot.get(key)).toEqual(new Uint8Array(secrets[0]!));
      snapshot.release();
      await purged;
      expect(secrets.flatMap((secret) => filesWith(directory, secret))).toEqual([]);

      // Again, with nothing written in between.
      await store.purge!(key);
      await store.close();
      const reopened = await open(directory);
      expect(reopened.get(key)).toBeUndefined();
      for (const [name, value] of others) {
        expect(reopened.get(Buffer.from(name))).toEqual(new Uint8Array(value));
      }
      await reopened.close();
    },
  );
}

export function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'ds-defaults-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}
