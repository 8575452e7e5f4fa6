/**
 * Alters a store on five member processes while a client makes transfers and members are killed:
 * from 1 to 8 shards, then a unique index, then from 3 to 5 replicas. A failed check ends the
 * process with an error. Otherwise its last line is a `DrillReport`.
 *
 * Usage: `drill KEYS DIRECTORY [fill | alter | verify]`. It forks itself for the members. The parts
 * can run one by one, each of which ends with a SIGKILL of all members.
 */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { connectCluster, type StoreChanges } from '../../src/index.ts';
import { freeAddress } from '../free-address.ts';
import { Bank, type Ledger } from './bank.ts';
import { Members, STORE, serve, TOKEN } from './members.ts';

export interface Stage {
  readonly name: string;
  readonly seconds: number;
  readonly kills: number;
  /** Acknowledged transfers per second: over the stage, and in its worst ten seconds. */
  readonly rate: number;
  readonly lowestRate: number;
  /** The longest time without an acknowledged transfer. */
  readonly longestGapMs: number;
}

export interface DrillReport {
  /** The first and the last have no alteration and no kill. */
  readonly stages: readonly Stage[];
  readonly transfers: number;
  readonly failures: number;
  readonly peakHeapMegabytes: number;
}

/** Kept between the parts. */
interface State {
  readonly addresses: Record<string, string>;
  readonly ledger: Ledger;
}

const NAMES = [...'abcde'];
/** It runs the commands, and so is never killed. 'a' drives the alterations. */
const OPERATOR = 'e';
const ALTERATIONS: Readonly<Record<string, StoreChanges>> = {
  '1 to 8 shards': { shards: 8 },
  'a unique index': { indexes: { email: { fields: 'email', unique: true, prefix: 'user/' } } },
  '3 to 5 replicas': { replicas: 5 },
};
const CALLERS = 20;
const CALL_INTERVAL_MS = 100;
const KILL_INTERVAL_MS = 30_000;
const DOWN_MS = 1_000;
const WINDOW_MS = 10_000;

async function drill(keys: number, directory: string, part: string | undefined): Promise<void> {
  const file = join(directory, 'drill.json');
  const runs = (name: string): boolean => part === undefined || part === name;
  const state: State = runs('fill') ? await freshState() : JSON.parse(readFileSync(file, 'utf8'));
  // Also after an interrupt, so that a part can be repeated.
  process.on('exit', () => writeFileSync(file, JSON.stringify(state)));
  process.on('SIGTERM', () => process.exit(1));
  await using members = new Members(directory, state.addresses);
  await Promise.all(NAMES.map((name) => members.start(name)));
  const client = await connectCluster({ members: state.addresses, token: TOKEN, onProblem() {} });
  const indexes = { bySender: { fields: 'from', prefix: 'transfer/' } };
  const store = await client.store(STORE, { topology: 'raft', indexes }, { encoding: 'json' });
  const bank = new Bank(store, keys, state.ledger);
  if (runs('fill')) {
    await bank.fill();
    await members.alter(OPERATOR, { changes: true });
    log('filled');
  }
  // A million keys take minutes, and a few thousand seconds.
  const stages = runs('alter') ? await alter(members, bank, Math.max(0.05, keys / 1e6)) : [];
  if (runs('verify')) {
    await bank.verify();
    log('verified');
  }
  const report: DrillReport = {
    stages,
    transfers: state.ledger.acknowledged.length,
    failures: bank.failures,
    peakHeapMegabytes: Math.round(members.peakHeapBytes / 1e6),
  };
  console.log(JSON.stringify(report));
}

async function freshState(): Promise<State> {
  const addresses: Record<string, string> = {};
  for (const name of NAMES) addresses[name] = await freeAddress();
  return {
    addresses,
    ledger: { acknowledged: [], releasedEmails: [], started: 0, start: undefined },
  };
}

/** @param scale of the waits and the callers */
async function alter(members: Members, bank: Bank, scale: number): Promise<Stage[]> {
  let lastPhase = '';
  members.on('phase', (phase: string) => {
    if (phase !== lastPhase) log(`  ${phase}`);
    lastPhase = phase;
  });
  await bank.start(Math.max(2, Math.round(CALLERS * scale)), CALL_INTERVAL_MS);
  const stages: Stage[] = [];
  const stage = async (name: string, work: () => Promise<unknown>): Promise<void> => {
    const [startMs, kills] = [performance.now(), members.kills];
    await work();
    const figures = figuresOf(bank.commitTimesMs, startMs, performance.now());
    stages.push({ name, kills: members.kills - kills, ...figures });
    log(`transfers in each second: ${countsBySecond(bank.commitTimesMs, startMs).join(' ')}`);
    log(`${JSON.stringify(stages.at(-1))}; peak heap ${members.peakHeapBytes}`);
  };
  const victims = NAMES.filter((name) => name !== OPERATOR);
  /** Kills one member, and at the full size more. Resolves when all are up again. */
  const killUntil = async (altering: Promise<unknown>): Promise<void> => {
    const pause = (ms: number) => Promise.race([altering.then(() => 'done'), wait(ms)]);
    await pause(5_000 * scale);
    do {
      const victim = victims[members.kills % victims.length]!;
      log(`  killing ${victim}`);
      await members.kill(victim);
      await wait(DOWN_MS);
      await members.start(victim);
    } while (scale >= 1 && (await pause(KILL_INTERVAL_MS)) !== 'done');
  };
  // The client finds the leaders, and the code warms up.
  await wait(5_000 * scale);
  await stage('before', () => wait(WINDOW_MS * scale));
  for (const [name, changes] of Object.entries(ALTERATIONS)) {
    const begun = once(members, 'phase');
    const altering = stage(name, () => members.alter(OPERATOR, changes));
    // More replicas are refused unless all members are up when the alteration begins.
    const hasWork = await Promise.race([begun.then(() => true), altering]);
    await Promise.all([altering, hasWork && killUntil(altering)]);
  }
  await stage('after', () => wait(5_000 * scale));
  await bank.stop();
  return stages;
}

function figuresOf(allTimesMs: readonly number[], startMs: number, endMs: number) {
  const timesMs = allTimesMs.filter((timeMs) => timeMs >= startMs && timeMs < endMs);
  const rateIn = (fromMs: number, toMs: number): number => {
    const { length } = timesMs.filter((timeMs) => timeMs >= fromMs && timeMs < toMs);
    return Math.round((1_000 * length) / (toMs - fromMs));
  };
  const rate = rateIn(startMs, endMs);
  let lowestRate = rate;
  for (let fromMs = startMs; fromMs + WINDOW_MS <= endMs; fromMs += 1_000) {
    lowestRate = Math.min(lowestRate, rateIn(fromMs, fromMs + WINDOW_MS));
  }
  const gapsMs = [...timesMs, endMs].map((timeMs, i) => timeMs - (timesMs[i - 1] ?? startMs));
  const longestGapMs = Math.round(gapsMs.reduce((a, b) => Math.max(a, b)));
  return { seconds: Math.round((endMs - startMs) / 100) / 10, rate, lowestRate, longestGapMs };
}

function countsBySecond(timesMs: readonly number[], startMs: number): Uint32Array {
  const counts = new Uint32Array(Math.ceil((performance.now() - startMs) / 1_000));
  for (const timeMs of timesMs) {
    if (timeMs >= startMs) counts[Math.floor((timeMs - startMs) / 1_000)]! += 1;
  }
  return counts;
}

function log(text: string): void {
  console.error(`${(performance.now() / 1_000).toFixed(1).padStart(6)} s  ${text}`);
}

const [first, second, part] = process.argv.slice(2) as [string, string, string?];
if (first === 'member') await serve(JSON.parse(second));
else {
  await drill(Number(first), second, part);
  // The feed and the client are still open.
  process.exit();
}
