/**
 * `node dist/stores/main.js [--pairs N] [--cpu] [--signals] [SUBJECT...]`: the rate of a cluster's
 * store, as a share of the same store assembled by hand. With `--cpu`, rates are per second of the
 * CPU time of all processes, which other load affects less.
 *
 * Both run in the same three processes and take turns of 80 ms, so that a slow spell of the machine
 * hits both. The figure is the median ratio of neighbouring turns.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { connectCluster } from '@ds/cluster';
import { freePorts } from '@ds/demo';
import { connectKv, type Kv } from '@ds/kv';
import { openSharded } from '@ds/shard';
import { openClientTransport } from '@ds/transport-ws';
import {
  cpuMs,
  MEMBERS,
  runSlice,
  type Settings,
  type Slice,
  type SliceResult,
  SUBJECTS,
} from './subjects.ts';

const TURN_MS = 80;
const WARM_UP_MS = 400;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    pairs: { type: 'string', default: '11' },
    cpu: { type: 'boolean', default: false },
    signals: { type: 'boolean', default: false },
  },
});
const subjects = positionals.length > 0 ? positionals : Object.keys(SUBJECTS);
const pairs = Number(values.pairs);
if (!(pairs >= 1) || !subjects.every((name) => Object.hasOwn(SUBJECTS, name))) {
  console.error(
    `usage: main.js [--pairs N] [--cpu] [--signals] [${Object.keys(SUBJECTS).join(' | ')}]...`,
  );
  process.exit(2);
}

const folder = mkdtempSync(join(process.env.BENCH_TMP ?? tmpdir(), 'stores-bench-'));
const ports = await freePorts(6);
const members = Object.fromEntries(MEMBERS.map((id, i) => [id, `ws://127.0.0.1:${ports[i]}`]));
const [key, token] = [randomUUID(), randomUUID()];
const children = MEMBERS.map((self, i) => {
  const settings: Settings = { self, folder, members, key, token, clientPort: ports[3 + i]! };
  return fork(fileURLToPath(new URL('node.js', import.meta.url)), [JSON.stringify(settings)]);
});
const exits = children.map((child) => once(child, 'exit'));
const failed = Promise.race(exits).then(() => Promise.reject(new Error('a member has exited')));

async function ask<T>(child: ChildProcess, request?: object): Promise<T> {
  if (request) child.send(request);
  return (await Promise.race([once(child, 'message'), failed]))[0];
}

async function totalCpuMs(): Promise<number> {
  const times = await Promise.all(children.map((child) => ask<number>(child, { cpu: true })));
  return times.reduce((sum, ms) => sum + ms, cpuMs());
}

function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1]!;
}

async function compare(run: (isByHand: boolean, durationMs: number) => Promise<number>) {
  for (const isByHand of [true, false]) await run(isByHand, WARM_UP_MS);
  const turns: { store: number; byHand: number }[] = [];
  for (let i = 0; i < pairs; i += 1) {
    const [first, second] = [await run(i % 2 === 0, TURN_MS), await run(i % 2 === 1, TURN_MS)];
    turns.push(i % 2 === 0 ? { byHand: first, store: second } : { store: first, byHand: second });
  }
  const ratio = median(turns.map(({ store, byHand }) => store / byHand));
  return `${ratio.toFixed(2)} (${Math.round(median(turns.map(({ store }) => store)))}/s)`;
}

try {
  await Promise.all(children.map((child) => ask(child)));
  await Promise.all(children.map((child) => ask(child, { open: subjects })));
  const cluster = await connectCluster({ members, token });
  const nodes = { a: `ws://127.0.0.1:${ports[3]}` };
  const transport = openClientTransport({ self: 'bench', nodes, token });
  console.log('| Store | Puts, member | Gets, member | Puts, client | Gets, client |');
  for (const subject of subjects) {
    const store = await cluster.store(subject);
    const shards: Kv[] = [];
    while (shards.length < store.definition.shards!) {
      shards.push(
        await connectKv({ transport, servers: ['a'], name: `${subject}/${shards.length}` }),
      );
    }
    const routing = {
      name: subject,
      map: shards[0]!,
      shards: Object.fromEntries(shards.entries()),
    };
    const byHand = shards.length > 1 ? await openSharded(routing) : shards[0]!;
    const cells: string[] = [];
    for (const isClient of [false, true]) {
      for (const call of ['put', 'get'] as const) {
        const run = async (isByHand: boolean, durationMs: number): Promise<number> => {
          const slice: Slice = { subject, call, isByHand, durationMs, hasSignals: values.signals };
          const beforeMs = await totalCpuMs();
          const { calls, elapsedMs } = await (isClient
            ? runSlice(isByHand ? byHand : store, slice)
            : ask<SliceResult>(children[0]!, slice));
          return (calls * 1_000) / (values.cpu ? (await totalCpuMs()) - beforeMs : elapsedMs);
        };
        cells.push(await compare(run));
      }
    }
    console.log(`| ${subject} | ${cells.join(' | ')} |`);
  }
  await Promise.all([cluster.close(), transport.close()]);
} finally {
  for (const child of children) child.kill();
  await Promise.all(exits);
  rmSync(folder, { recursive: true, force: true });
}
process.exit();
