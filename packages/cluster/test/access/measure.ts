/**
 * Measures the figures of docs/security.md. Members and clients share this process, so a rate is
 * limited by their CPU time together. The two tokens take turns, which cancels the machine's drift.
 */

import type { Kv } from '@ds/kv';
import { tokensOf } from '../../src/admin.ts';
import { Members, PLAIN } from './members.ts';

const ROUNDS = 31;
const ROUND_MS = 300;
const VALUE = new Uint8Array(100);

async function putsPerSecond(store: Kv, writers: number): Promise<number> {
  const startMs = performance.now();
  let puts = 0;
  const write = async (): Promise<void> => {
    while (performance.now() < startMs + ROUND_MS) await store.put(`eu/${puts++ % 10_000}`, VALUE);
  };
  await Promise.all(Array.from({ length: writers }, write));
  return (1_000 * puts) / (performance.now() - startMs);
}

function median(numbers: number[]): number {
  return numbers.sort((a, b) => a - b)[numbers.length >> 1]!;
}

await using members = await Members.start('abc', { token: PLAIN });
const tokens = tokensOf(members.a);
await members.a.store('orders', { topology: 'raft' });
const grants = ['read:store:orders', 'write:store:orders:us/', 'write:store:orders:eu/'];
const plain = await (await members.connect(PLAIN)).store('orders');
const named = await (await members.connect(await tokens.create('app', grants))).store('orders');
for (const writers of [256, 1]) {
  const rounds: (readonly [plain: number, named: number])[] = [];
  // The first four rounds warm up.
  for (let round = -4; round < ROUNDS; round += 1) {
    const order = round % 2 === 0 ? [plain, named] : [named, plain];
    const rates = new Map<Kv, number>();
    for (const store of order) rates.set(store, await putsPerSecond(store, writers));
    if (round >= 0) rounds.push([rates.get(plain)!, rates.get(named)!]);
  }
  const ratios = rounds.map(([a, b]) => b / a);
  const [plainRate, namedRate] = [0, 1].map((at) => median(rounds.map((round) => round[at]!)));
  const ratio = median(ratios);
  console.log({ writers, plainRate, namedRate, ratio, quartiles: [ratios[7], ratios[23]] });
}

const delaysMs: number[] = [];
for (let round = 0; round < 20; round += 1) {
  const client = await members.connect(await tokens.create('brief', ['read:key:*']));
  await client.get('k');
  const startMs = performance.now();
  await tokensOf(members.running['abc'[round % 3]!]!).revoke('brief');
  // This is the code once the client has lost its connection to every member.
  while ((await client.get('k').catch(({ code }) => code)) !== 'CLUSTER_UNAUTHENTICATED');
  delaysMs.push(performance.now() - startMs);
  await client.close();
}
console.log({ revocationMs: { median: median(delaysMs), max: Math.max(...delaysMs) } });
