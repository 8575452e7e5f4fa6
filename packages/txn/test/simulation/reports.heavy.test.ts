import { ManualClock } from '@ds/clock/memory';
import { World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import { type Isolation, openTransactions, type Transaction } from '../../src/index.ts';
import { ENGINES } from './one-store.ts';
import {
  crashAtEveryWrite,
  evasiveToken,
  lateWrite,
  lostConnection,
  lostResponse,
  recoveryDuringCommit,
  Scene,
} from './schedules.ts';

type Tx = Transaction<'text'>;
const SERIALIZABLE: Isolation[] = ['serializable', 'two-phase-locking'];
const open = (isolation: Isolation) =>
  openTransactions({ store: new MemoryStore(), encoding: 'text', isolation });

function gate(): { opened: Promise<void>; open(): void } {
  let open!: () => void;
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}

/** Runs two transactions whose first attempts have both read before either writes. */
function overlap<T>(
  db: { run(body: (tx: Tx) => Promise<void>): Promise<void> },
  read: (tx: Tx, i: number) => Promise<T>,
  write: (tx: Tx, i: number, found: T) => Promise<unknown>,
): Promise<unknown> {
  const gates = [gate(), gate()];
  const run = (i: number) =>
    db.run(async (tx) => {
      const found = await read(tx, i);
      gates[i]!.open();
      await gates[1 - i]!.opened;
      await write(tx, i, found);
    });
  return Promise.all([run(0), run(1)]);
}

it('a coordinator may crash at any write', crashAtEveryWrite);
it('two keys that are absent at different times fail validation', evasiveToken);

describe('bugs reported against other systems', () => {
  it('prisma#29762: a call after the timeout is refused, and nothing is left', async () => {
    const clock = new ManualClock();
    const store = new MemoryStore();
    const db = await openTransactions({ store, clock, encoding: 'text', timeoutMs: 50 });
    const started = gate();
    let late!: Tx;
    const running = db.run(async (tx) => {
      late = tx;
      await tx.put('early', '1');
      started.open();
      await gate().opened;
    });
    await started.opened;
    clock.advance(51);
    await expect(running).rejects.toMatchObject({ code: 'TXN_TIMEOUT' });
    for (const call of [late.put('late', '1'), late.delete('x'), late.get('early'), late.range()]) {
      await expect(call).rejects.toMatchObject({ code: 'TXN_ENDED' });
    }
    await db.close();
    expect([...store.range()]).toEqual([]);
  });

  it('CorfuDB#974: a commit that was applied is never reported as aborted', lostConnection);
  it('CorfuDB#974: a commit that is reported as aborted is never applied later', lateWrite);
  it('citus#1030: recovery during a commit never rolls back a part of it', recoveryDuringCommit);
  it('MongoDB 4.2.6: a commit whose response is lost is applied once', lostResponse);

  for (const level of SERIALIZABLE) {
    it(`badger#2057: ${level} sees a phantom in an empty range`, async () => {
      const db = await open(level);
      await overlap(
        db,
        (tx) => tx.range({ prefix: 'room/' }),
        async (tx, i, rows) => rows.length === 0 && tx.put(`room/${i}`, 'booked'),
      );
      expect(await db.run((tx) => tx.range())).toHaveLength(1);
    });

    it(`PostgreSQL 12.3: ${level} orders an insert after a read of the absent key`, async () => {
      const db = await open(level);
      await overlap(
        db,
        (tx, i) => tx.get(`${1 - i}`),
        async (tx, i, other) => other === undefined && tx.put(`${i}`, 'first'),
      );
      expect(await db.run((tx) => tx.range())).toHaveLength(1);
    });
  }

  for (const level of [...SERIALIZABLE, 'snapshot' as const]) {
    it(`TiDB 2.1.7: a retry at ${level} reads again instead of replaying its writes`, async () => {
      const db = await open(level);
      await overlap(
        db,
        (tx) => tx.get('list'),
        (tx, i, list = '') => tx.put('list', list + i),
      );
      expect(await db.run((tx) => tx.get('list'))).toMatch(/^(01|10)$/);
      expect(db.status().retries).toBeGreaterThan(0);
    });

    it(`libdb#136: ${level} checks and commits in one step`, async () => {
      const db = await open(level);
      const add = async (tx: Tx) => tx.put('n', `${Number((await tx.get('n')) ?? 0) + 1}`);
      await Promise.all(Array.from({ length: 20 }, () => db.run(add)));
      expect(await db.run((tx) => tx.get('n'))).toBe('20');
    });
  }

  it('turso#7603: an attempt that swallows its conflict does not report a commit', async () => {
    const db = await open('two-phase-locking');
    let swallowed = 0;
    await overlap(
      db,
      (tx) => tx.get('list'),
      (tx, i, list = '') => tx.put('list', list + i).catch(() => (swallowed += 1)),
    );
    expect(swallowed).toBe(1);
    expect(await db.run((tx) => tx.get('list'))).toMatch(/^(01|10)$/);
  });

  it('tikv#8468, #8589: a commit in one batch respects a read from before a merge', async () => {
    const scene = new Scene();
    await using _ = scene.world;
    await scene.on('a', (db) => db.run((tx) => tx.put('a', 'old')));
    const merged = gate();
    const reading = scene.on('b', (db) =>
      db.run(async (tx) => {
        const first = await tx.get('a');
        if (tx.attempt === 1) {
          scene.shards.boundaries = [];
          const writer = scene.world.node<typeof db>('a').handle;
          const write = (other: Tx) => Promise.all([other.put('a', 'new'), other.put('x', 'new')]);
          scene.world.after(0, () => writer.run(write).then(merged.open));
          await merged.opened;
        }
        return [first, await tx.get('x')];
      }),
    );
    expect(await reading).toEqual(['new', 'new']);
  });

  for (const level of [...SERIALIZABLE, 'snapshot', 'read-committed'] as const) {
    it(`VoltDB 6.3, RDS: what ${level} has read survives a power loss, in log order`, async () => {
      await using world = new World({ seed: 1 });
      const seen: string[] = [];
      let recovered: string | undefined;
      world.addNode('db', async ({ fileSystem, clock, random, boot }) => {
        const store = await ENGINES.lsm(fileSystem);
        const db = await openTransactions({ store, clock, random, encoding: 'text' });
        const keys = (tx: Tx) => tx.range().then((rows) => rows.map(({ key }) => key).join(''));
        if (boot > 1) return void (recovered = await db.run(keys));
        for (const key of 'abcd') {
          void db.serial((tx) => tx.put(key, ''));
          void db.run(keys, { isolation: level }).then((found) => seen.push(found));
          await new Promise<void>((resolve) => clock.setTimer(0.05, resolve));
        }
      });
      await world.runUntil(() => seen.some((found) => found !== ''), { withinMs: 1000 });
      world.crash('db', { disk: 'none' });
      world.restart('db');
      await world.runUntil(() => recovered !== undefined, { withinMs: 1000 });
      for (const found of seen) expect(recovered!.slice(0, found.length)).toBe(found);
    });
  }
});
