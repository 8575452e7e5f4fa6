/** Which calls block each other in a sharded store, and how much work contention costs. */
import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import type { DistributedTransaction } from '@ds/txn';
import { Scene } from './scene.ts';

type Run = { events: number };

const REPORT_MS = 1200;
const HASHED = { by: 'hash', slots: 2 } as const;
const byValue = (value: Uint8Array): string[] => [String.fromCharCode(...value)];

export interface Report {
  readonly reads: 'range' | 'query';
  readonly writers: 'transactions' | 'plain' | 'own transactions';
  /** Whether one client keeps adding to what the report reads. */
  readonly isContended: boolean;
}

/** A slow report finishes, and clients that create and delete unrelated keys do not wait for it. */
export async function longReader(seed: number, report: Report): Promise<Run> {
  const indexes = { value: { keys: byValue } };
  await using scene = new Scene(seed, { ...HASHED, ...(report.reads === 'query' && { indexes }) });
  const reader = await scene.start('reader');
  const writer = report.writers === 'own transactions' ? reader : await scene.start('writer');
  await scene.run(async () => {
    const reports = await reader.transactions();
    const db = writer === reader ? reports : await writer.transactions();
    const write = (key: string, value: string | undefined): Promise<unknown> => {
      if (report.writers === 'plain')
        return value ? writer.kv.put(key, value) : writer.kv.delete(key);
      return db.run((tx) => (value ? tx.put(key, value) : tx.delete(key)));
    };
    await write('report/first', 'row');
    let runs = 0;
    const read = async (tx: DistributedTransaction<'text'>): Promise<void> => {
      runs += 1;
      if (report.reads === 'range') await tx.range({ prefix: 'report/' });
      else await tx.query('value', { gte: 'r', lt: 's' });
      await sleep(reader.clock, REPORT_MS);
    };
    const addRow = (_: number, round: number) =>
      write(`report/${round}`, 'row').then(() => sleep(writer.clock, 300));
    const { longestStepMs } = await scene.beside(
      report.isContended ? 3 : 16,
      async (client, round) => {
        await write(`session/${client}`, round % 2 === 0 ? 'user' : undefined);
        await sleep(writer.clock, 10 * writer.random());
      },
      () => scene.beside(Number(report.isContended), addRow, () => reports.run(read)),
    );
    assert(runs <= (report.isContended ? 2 : 1), `the report ran ${runs} times`);
    assert(longestStepMs < REPORT_MS / 2, `an unrelated write took ${longestStepMs} ms`);
  });
  return { events: scene.world.counts().events };
}

/** A transaction commits although a process without transactions keeps overwriting what it reads. */
export async function steadyPlainWriter(seed: number): Promise<Run> {
  await using scene = new Scene(seed, HASHED);
  const [one, other] = [await scene.start('one'), await scene.start('other')];
  await scene.run(async () => {
    const db = await one.transactions();
    const copy = async (tx: DistributedTransaction<'text'>): Promise<void> => {
      const value = (await tx.get('hot')) ?? '';
      await sleep(one.clock, 50);
      await tx.put('copy', value);
    };
    const { longestStepMs } = await scene.beside(
      2,
      (client, round) => other.kv.put('hot', `${client}/${round}`),
      async () => {
        for (let round = 0; round < 3; round += 1) await db.run(copy, { timeoutMs: 3000 });
      },
    );
    assert(longestStepMs < 1000, `a plain put took ${longestStepMs} ms`);
  });
  return { events: scene.world.counts().events };
}

/** Of concurrent claims of one unique key, one wins, and each costs a bounded number of calls. */
export async function uniqueClaims(seed: number, processes: number, claims: number): Promise<Run> {
  const indexes = { name: { unique: true, keys: byValue } };
  await using scene = new Scene(seed, { ...HASHED, indexes });
  const started = [];
  for (let id = 0; id < processes; id += 1) started.push(await scene.start(`p${id}`));
  const opening = started.map((process) => process.transactions());
  await scene.run(async () => {
    const dbs = await Promise.all(opening);
    const before = scene.calls;
    const claim = (_: unknown, id: number): Promise<string> =>
      dbs[id % processes]!.run((tx) => tx.put(`user/${id}`, 'ada')).then(
        () => 'won',
        (error) => error.code,
      );
    const outcomes = await Promise.all(Array.from({ length: claims }, claim));
    assert.deepEqual(outcomes.sort(), [...Array(claims - 1).fill('TXN_DUPLICATE'), 'won']);
    const each = (scene.calls - before) / claims;
    assert(each < 25, `a claim cost ${each} calls`);
  });
  return { events: scene.world.counts().events };
}
