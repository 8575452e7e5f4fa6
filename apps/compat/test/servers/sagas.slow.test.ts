/** Saga workers in processes of their own share a journal, through kill -9, an upgrade and a rollback. */
import { type ChildProcess, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reservePorts } from '@ds/internal/reserve-ports';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { ROOT } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from '../upgrade/bundle.ts';
import type { Call, Effect, SagaWorkerSettings } from './saga-worker.ts';

const RELEASE = '0.8.0';
const WAIT = { timeout: 120_000, interval: 100 };
const SOURCE = join(import.meta.dirname, 'saga-worker.ts');
const work = mkdtempSync(join(tmpdir(), 'ds-sagas-'));
const [CURRENT, RELEASED] = [join(work, 'current.mjs'), join(work, 'released.mjs')];

beforeAll(() => bundle(SOURCE, ROOT, CURRENT));
afterAll(() => rmSync(work, { recursive: true, force: true }));

/** Workers that are restarted whenever they kill themselves. */
function fleetOf(settingsOf: (nth: number) => Omit<SagaWorkerSettings, 'directory'>) {
  const directory = mkdtempSync(join(work, 'fleet-'));
  writeFileSync(join(directory, 'effects'), '');
  const workers: ChildProcess[] = [];
  const ready = new Set<ChildProcess>();
  const programs = new Map<number, string>();
  const exits: unknown[] = [];
  let serials = 0;

  const start = async (nth: number, program = CURRENT): Promise<void> => {
    const settings = JSON.stringify({ directory, ...settingsOf(nth) });
    const worker = (workers[nth] = fork(program, [settings], { execArgv: [] }).setMaxListeners(0));
    programs.set(worker.pid!, program);
    worker.once('exit', (code, signal) => {
      if (workers[nth] !== worker) return;
      exits.push(signal ?? code);
      if (signal === 'SIGKILL') void start(nth, program);
    });
    await new Promise((resolve, reject) => {
      worker.once('message', resolve).once('exit', (code, signal) => {
        if (signal === null) reject(new Error(`the worker has exited with ${code}`));
        else resolve(signal);
      });
    });
    ready.add(worker);
  };
  const kill = async (nth: number): Promise<void> => {
    const worker = workers[nth];
    delete workers[nth];
    if (worker?.kill('SIGKILL')) await once(worker, 'exit');
  };
  const call = (nth: number, name: Call, ...args: unknown[]) =>
    new Promise((resolve, reject) => {
      const [worker, serial] = [workers[nth]!, serials++];
      if (!ready.has(worker)) throw new Error('the worker is starting');
      worker.once('exit', () => reject(new Error('the worker has died')));
      worker.on('message', (reply: { serial: number; value?: unknown; error?: string }) => {
        if (reply.serial !== serial) return;
        if (reply.error === undefined) resolve(reply.value);
        else reject(new Error(reply.error));
      });
      worker.send([serial, name, ...args], (error) => error && reject(error));
    });
  const effects = (): Effect[] =>
    readFileSync(join(directory, 'effects'), 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => JSON.parse(line));
  const actionsOf = (id: string): string[] =>
    effects().flatMap(({ sagaId, action }) => (sagaId === id ? [action] : []));
  onTestFinished(async () => void (await Promise.all([...workers.keys()].map(kill))));
  return { start, kill, call, effects, actionsOf, programs, exits };
}

/** The fourth card of an order is never read. */
const ORDERS = [
  { id: 'a', fatal: 'pack', cards: ['good'] },
  { id: 'b', fatal: 'charge stolen', cards: ['expired', 'stolen', 'good', 'spare'] },
  { id: 'c', fatal: 'unpack', cards: ['expired', 'blocked', 'empty', 'spare'] },
  { id: 'd', fatal: 'ship', cards: ['expired', 'good'] },
];

async function functionsSurviveKills(
  journalOf: (nth: number) => Pick<SagaWorkerSettings, 'postgres' | 'cluster'>,
): Promise<void> {
  const fleet = fleetOf((nth) => ({ form: 'functions', leaseMs: 2_000, ...journalOf(nth) }));
  await Promise.all([0, 1, 2].map((nth) => fleet.start(nth)));
  let turn = 0;
  const anyWorker = (name: Call, ...args: unknown[]) => fleet.call(turn++ % 3, name, ...args);
  const refusal = (error: Error): string => {
    if (!error.message.startsWith('SAGA_NOT_POSSIBLE')) throw error;
    return 'rejected';
  };

  const place = async ({ id, fatal, cards }: (typeof ORDERS)[number]): Promise<void> => {
    await vi.waitFor(() => anyWorker('start', 'order', id, fatal), WAIT);
    const answers: unknown[] = [];
    for (const card of cards) {
      const send = () => anyWorker('signal', id, 'card', card).catch(refusal);
      answers.push(await vi.waitFor(send, WAIT));
    }
    const isPaid = cards.includes('good');
    await expect
      .poll(() => anyWorker('ending', id), WAIT)
      .toBe(isPaid ? 'completed' : 'compensated');
    for (const [at, card] of cards.entries()) {
      if (at === 3 && answers[at] === 'rejected') continue;
      await expect
        .poll(() => anyWorker('receipt', id, card), WAIT)
        .toBe(at < 3 ? 'applied' : 'refused');
    }

    const charges = cards.slice(0, 3).map((card) => `charge ${card}`);
    const rest = isPaid ? ['ship'] : ['unpack', 'release'];
    expect([...new Set(fleet.actionsOf(id))]).toEqual(['reserve', ...charges, ...rest]);
    expect([...new Set(fleet.actionsOf(`${id}/parcel`))]).toEqual(['pack']);
    const recorded = (await vi.waitFor(() => anyWorker('endedSteps', id), WAIT)) as string[];
    expect(recorded).toEqual([...new Set(recorded)]);
    expect(recorded.filter((step) => step.startsWith('charge'))).toHaveLength(charges.length);
  };
  await Promise.all(ORDERS.map(place));

  expect(fleet.exits).toEqual(ORDERS.map(() => 'SIGKILL'));
  const effects = fleet.effects();
  const distinct = (of: (effect: Effect) => string): number => new Set(effects.map(of)).size;
  const purposes = distinct(({ sagaId, action }) => `${sagaId} ${action}`);
  expect(effects.length).toBeGreaterThanOrEqual(purposes + ORDERS.length);
  // Every repetition has the key of the first attempt, and no two charges share one.
  expect(distinct(({ sagaId, action, key }) => `${sagaId} ${action} ${key}`)).toBe(purposes);
  const charges = effects.filter(({ action }) => action.startsWith('charge'));
  expect(new Set(charges.map(({ key }) => key)).size).toBe(9);
}

it('sagas that are functions survive kill -9 of the members of a cluster', async () => {
  const ports = await reservePorts(3);
  const members = Object.fromEntries(
    ports.map((port, nth) => [`m${nth}`, `ws://127.0.0.1:${port}`]),
  );
  const shared = { name: 'shop', bootstrap: true, members, key: randomBytes(32).toString('hex') };
  await functionsSurviveKills((nth) => ({
    cluster: { ...shared, self: `m${nth}`, directory: join(work, `m${nth}`) },
  }));
});

describeWithPostgres('saga workers on PostgreSQL', () => {
  const startServer = async (): Promise<string> => {
    const server = await startPostgres();
    onTestFinished(() => server.stop());
    return server.folder;
  };

  it('finish sagas that are functions after kill -9', async () => {
    const postgres = await startServer();
    await functionsSurviveKills(() => ({ postgres }));
  });

  it.runIf(hasRelease(RELEASE) || process.env.CI === 'true')(
    `run nothing twice through an upgrade from ${RELEASE} and a rollback`,
    async () => {
      extractRelease(RELEASE, join(work, 'release'));
      await bundle(SOURCE, join(work, 'release'), RELEASED);
      const postgres = await startServer();
      // No lease may expire on a busy machine, because a takeover can repeat a step.
      const fleet = fleetOf(() => ({ form: 'builders', leaseMs: 15_000, postgres }));
      for (const nth of [0, 1]) await fleet.start(nth, RELEASED);
      await fleet.call(0, 'start', 'account', 'account');

      const [orders, entries]: [string[], string[]] = [[], []];
      let paid = 0;
      const pay = async (): Promise<void> => {
        // Through the worker that did not start the order.
        for (; paid < orders.length; paid += 1)
          await fleet.call((paid + 1) % 2, 'signal', orders[paid], 'card', 'good');
      };
      const load = async (): Promise<void> => {
        await pay();
        for (const nth of [0, 1, 0, 1]) {
          orders.push(`order ${orders.length}`);
          entries.push(`entry ${entries.length}`);
          await fleet.call(nth, 'signal', 'account', 'entry', entries.at(-1));
          await fleet.call(nth, 'start', 'order', orders.at(-1));
        }
      };
      const replace = async (nth: number, program: string): Promise<void> => {
        await fleet.call(nth, 'close');
        await fleet.kill(nth);
        await fleet.start(nth, program);
        await load();
      };
      const awaitEntries = () =>
        expect.poll(() => fleet.actionsOf('account'), WAIT).toEqual(entries);
      const awaitOrders = async (): Promise<void> => {
        await pay();
        for (const id of orders)
          await expect.poll(() => fleet.call(0, 'ending', id), WAIT).toBe('completed');
      };

      await load();
      for (const nth of [0, 1]) await replace(nth, CURRENT);
      await awaitEntries();
      for (const nth of [0, 1]) await replace(nth, RELEASED);
      await awaitOrders();
      await awaitEntries();

      for (const id of orders) expect(fleet.actionsOf(id), id).toEqual(['reserve', 'ship']);
      const programsOf = (id: string) =>
        fleet
          .effects()
          .flatMap(({ sagaId, pid }) => (sagaId === id ? fleet.programs.get(pid) : []));
      const handovers = orders.map((id) => programsOf(id).join());
      expect(handovers).toContain(`${RELEASED},${CURRENT}`);
      expect(handovers).toContain(`${CURRENT},${RELEASED}`);
      expect(new Set(programsOf('account'))).toEqual(new Set([RELEASED, CURRENT]));
      expect(fleet.exits).toEqual([]);
    },
  );
});
