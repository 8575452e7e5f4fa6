/** Three members with real sockets and disks. Two are killed in turn while the store is resharded. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { afterAll, expect, it, vi } from 'vitest';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import { connectCluster } from '../../src/index.ts';
import { openQueue } from '../../src/services.ts';
import { freeAddress } from '../free-address.ts';

const OUT = join(import.meta.dirname, '../../node_modules/.ds-test', `work-${process.pid}`);
const SECRETS = {
  key: 'a secret of more than 32 characters',
  token: 'a token of more than 32 characters',
};
const PATIENTLY = { timeout: 120_000 };
const data = mkdtempSync(join(tmpdir(), 'ds-work-'));
const members: Record<string, string> = {};
const running = new Map<string, ChildProcess>();

function start(self: string): void {
  const options = { ...SECRETS, name: 'shop', self, members, directory: join(data, self) };
  running.set(self, fork(join(OUT, 'member.mjs'), [JSON.stringify(options)], { execArgv: [] }));
}

async function kill(self: string): Promise<void> {
  const child = running.get(self)!;
  running.delete(self);
  if (child.kill('SIGKILL')) await once(child, 'exit');
}

afterAll(async () => {
  await Promise.all([...running.keys()].map(kill));
  for (const folder of [OUT, data]) rmSync(folder, { recursive: true, force: true });
});

it('jobs equal committed transactions, through kill -9 and a resharding', async () => {
  await build(program({ member: join(import.meta.dirname, 'member.ts') }, OUT));
  for (const self of 'abc') members[self] = await freeAddress();
  for (const self of 'abc') start(self);
  const connect = () => connectCluster({ members, token: SECRETS.token, onProblem: () => {} });
  await using client = await vi.waitFor(connect, PATIENTLY);
  const shop = await client.store('shop', { topology: 'raft', shards: 2 }, { encoding: 'json' });
  const mails = await openQueue<string>(client, 'mails');

  const acknowledged: string[] = [];
  let isWriting = true;
  const write = async (writer: string): Promise<void> => {
    for (let serial = 0; isWriting; serial += 1) {
      const id = `${writer}${serial}`;
      try {
        await shop.transaction(async (tx) => {
          // Two keys, so that many transactions span shards.
          await tx.put(`order/${id}`, 1);
          await tx.put(`payment/${id}`, 1);
          await mails.add(id, { transaction: tx });
          if (serial % 5 === 4) throw new Error('abandoned');
        });
        acknowledged.push(id);
      } catch (error) {
        const { code, message } = Object(error);
        expect(code ?? message).toMatch(/^(abandoned|TXN_(UNAVAILABLE|UNCERTAIN|TIMEOUT))$/);
      }
    }
  };
  const moreOrders = async (): Promise<void> => {
    const count = acknowledged.length + 30;
    await expect.poll(() => acknowledged.length, PATIENTLY).toBeGreaterThan(count);
  };
  const disturb = async (): Promise<void> => {
    await moreOrders();
    const resharded = once(running.get('c')!, 'message');
    running.get('c')!.send(3);
    for (const self of 'ab') {
      await moreOrders();
      await kill(self);
      start(self);
    }
    await resharded;
    await moreOrders();
  };
  await Promise.all([disturb().finally(() => (isWriting = false)), ...[...'wxyz'].map(write)]);

  const orders = async (): Promise<string[]> => {
    const rows = await shop.transaction((tx) => tx.range({ prefix: 'order/' }));
    return rows.map(({ key }) => key.slice('order/'.length));
  };
  const jobs = async (): Promise<string[]> => {
    const ids: string[] = [];
    for (let after: string | undefined, isFirst = true; isFirst || after; isFirst = false) {
      const page = await mails.list({ state: 'waiting', limit: 1_000, after });
      ids.push(...page.jobs.map((job) => job.data));
      after = page.next;
    }
    return ids.sort();
  };
  // The last jobs may still be in an outbox.
  await vi.waitFor(async () => expect(await jobs()).toEqual(await orders()), PATIENTLY);
  const committed = new Set(await orders());
  expect(acknowledged.filter((id) => !committed.has(id))).toEqual([]);
}, 300_000);
