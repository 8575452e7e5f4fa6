/**
 * Measures the figures of docs/thread.md. Each cluster has three members, each in a process of its
 * own. `waits` or `rates` as the argument runs only that half.
 */
import { deepStrictEqual } from 'node:assert';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { freeAddress } from '../free-address.ts';
import { Application, buildPrograms, OUT } from './applications.ts';

const ROUNDS = 7;
const WARM_UP_ROUNDS = 2;
const ROUND_MS = 300;
const key = 'a secret of more than 32 characters';
const token = 'a token of more than 32 characters';
const data = mkdtempSync(join(tmpdir(), 'ds-thread-'));
const running: Application[] = [];

async function startCluster(thread: boolean) {
  const members = { a: await freeAddress(), b: await freeAddress(), c: await freeAddress() };
  const applications = Object.keys(members).map((self) => {
    const directory = join(data, `${self}-${thread}`);
    return new Application({ name: 'shop', directory, self, members, key, token, thread });
  });
  running.push(...applications);
  await Promise.all(applications.map((application) => application.next()));
  return { members, applications };
}

type Started = Awaited<ReturnType<typeof startCluster>>;

/** A client in this process keeps calling, while applications block for 3 s. */
async function measureWaits({ members, applications }: Started): Promise<void> {
  const built: typeof import('../../src/index.ts') = await import(
    pathToFileURL(join(OUT, 'index.js')).href
  );
  await using client = await built.connectCluster({ members, token });
  const notes = await client.store('notes', undefined, { encoding: 'text' });
  const calls = [
    () => notes.put('note', 'text'),
    () => notes.get('note'),
    () => client.put('key', 1),
    () => client.lock('of the client', () => {}),
  ];
  const waitsDuring = async (period: Promise<unknown>) => {
    const waitsMs: number[] = [];
    let isOver = false;
    const keepCalling = async (call: () => Promise<unknown>): Promise<void> => {
      for (; !isOver; await sleep(20)) {
        const startMs = performance.now();
        await call();
        waitsMs.push(performance.now() - startMs);
      }
    };
    await Promise.all([period.finally(() => (isOver = true)), ...calls.map(keepCalling)]);
    const [medianMs, maxMs] = [0.5, 1].map((share) => Math.round(quantile(waitsMs, share)));
    return { calls: waitsMs.length, medianMs, maxMs };
  };
  const statuses = () =>
    Promise.all(applications.map((each) => each.ask<{ leader: string }>('status')));
  const leader = applications[Object.keys(members).indexOf((await statuses())[0]!.leader)]!;
  await leader.ask('lead');
  await waitsDuring(sleep(2_000));
  const before = await statuses();
  const rows: Record<string, object> = { 'no block': await waitsDuring(sleep(3_000)) };
  for (const how of ['sleeping', 'computing'] as const) {
    for (const [who, blocked] of Object.entries({ leader: [leader], all: applications })) {
      await Promise.all(blocked.map((each) => each.ask('block', how)));
      const waits = await waitsDuring(Promise.all(blocked.map((each) => each.next())));
      const held = await Promise.all(blocked.map((each) => each.next<{ lock: string }>()));
      rows[`${who}, ${how}`] = { ...waits, locks: held.map(({ lock }) => lock).join() };
    }
  }
  console.table(rows);
  deepStrictEqual(await statuses(), before, 'the cluster has elected another leader');
}

/** The two clusters take turns, which cancels the machine's drift. */
async function measureRates(plain: Started, threaded: Started): Promise<void> {
  const rows: Record<string, object> = {};
  for (const [leader, role] of ['leader', 'follower'].entries()) {
    await Promise.all(
      [plain, threaded].map(({ applications }) => applications[leader]!.ask('lead')),
    );
    for (const writers of [256, 1]) {
      const rounds: Map<Started, number>[] = [];
      for (let round = -WARM_UP_ROUNDS; round < ROUNDS; round += 1) {
        const rates = new Map<Started, number>();
        for (const cluster of round % 2 === 0 ? [plain, threaded] : [threaded, plain]) {
          rates.set(cluster, await cluster.applications[0]!.ask('put', writers, ROUND_MS));
        }
        if (round >= 0) rounds.push(rates);
      }
      const [without, withThread] = [plain, threaded].map((cluster) => {
        const rates = rounds.map((round) => round.get(cluster)!);
        return Math.round(quantile(rates, 0.5));
      });
      const ratios = rounds.map((round) => round.get(threaded)! / round.get(plain)!);
      const [low, ratio, high] = [0.25, 0.5, 0.75].map((at) => quantile(ratios, at).toFixed(2));
      const quartiles = `${low} to ${high}`;
      rows[`${writers} on the ${role}`] = { without, withThread, ratio, quartiles };
    }
  }
  console.table(rows);
}

function quantile(numbers: readonly number[], share: number): number {
  return numbers.toSorted((a, b) => a - b)[Math.round(share * (numbers.length - 1))]!;
}

try {
  const [, , only] = process.argv;
  await buildPrograms();
  const threaded = await startCluster(true);
  if (only !== 'rates') await measureWaits(threaded);
  if (only !== 'waits') await measureRates(await startCluster(false), threaded);
} finally {
  await Promise.all(running.map((application) => application.kill()));
  for (const folder of [OUT, data]) rmSync(folder, { recursive: true, force: true });
}
