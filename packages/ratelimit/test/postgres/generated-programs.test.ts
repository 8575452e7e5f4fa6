/** Three processes run generated programs on one database, whose clock the test sets. */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { ManualClock } from '@ds/clock/memory';
import { drawInteger, drawOne, type Random, seededRandom } from '@ds/sim';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { RateLimiter } from '../../src/index.ts';
import { type Call, callerOf, type Order, type Policy } from './calls.ts';
import { describeWithPostgres, hasPooler, POOLER_PORT, usePostgres } from './server.ts';

const SEEDS = Math.max(12, Math.ceil(40 * Number(process.env.DS_SEEDS ?? 1)));
const FIRST_SEED = Number(process.env.DS_FIRST_SEED ?? 1);
const ROUNDS = 30;
const KEYS = ['', 'a', 'a\0', "'; --", '\\x00', '😀', '語'.repeat(1_024), `${'語'.repeat(1_023)}a`];
const OPERATIONS: readonly Call['operation'][] = [
  ...(['decide', 'decide', 'decide', 'decide', 'reserve', 'reserve', 'peek', 'peek'] as const),
  ...(['refund', 'refund', 'penalize', 'block', 'reset'] as const),
];
const PROGRAM = new URL('./calling-program.ts', import.meta.url);
const HOOKS = new URL('../../../../scripts/testing/register-typescript.mjs', import.meta.url);

/** Twelve seeds go through both algorithms, with and without blocks, in both units of time. */
function drawPolicy(seed: number, random: Random) {
  const costUnit = seed % 3 === 0 ? 1e9 : 1;
  const limit = drawInteger(random, 1, 9) * costUnit;
  return {
    costUnit,
    policy: {
      limit,
      windowMs: drawOne(random, [7_000, 10_000, 60_000]),
      ...(seed % 2 === 0
        ? { algorithm: 'sliding-window' as const }
        : { burst: drawInteger(random, 1, 9) * costUnit }),
      ...(seed % 4 < 2 && { blockMs: drawOne(random, [1_500, 20_000]) }),
    } satisfies Policy,
  };
}

describeWithPostgres('generated programs', () => {
  const database = usePostgres({ hasManualClock: true });
  let processes: ChildProcess[] = [];

  beforeAll(async () => {
    if (hasPooler) await database.server().startPooler();
    const configs = [
      {},
      { options: '-c default_transaction_isolation=serializable' },
      hasPooler ? { port: POOLER_PORT } : {},
    ];
    processes = configs.map((config) =>
      fork(PROGRAM, [JSON.stringify(database.config(config))], {
        execArgv: ['--conditions=@ds/source', '--import', HOOKS.href],
        serialization: 'advanced',
      }),
    );
  });
  afterAll(() => {
    for (const child of processes) child.kill('SIGKILL');
  });

  async function order(at: number, message: Order): Promise<unknown[]> {
    processes[at]!.send(message);
    return (await once(processes[at]!, 'message'))[0];
  }

  const seeds = Array.from({ length: SEEDS }, (_, nth) => FIRST_SEED + nth);
  it.each(seeds)('decide exactly as a RateLimiter does (seed %i)', async (seed) => {
    const random = seededRandom(seed);
    const { policy, costUnit } = drawPolicy(seed, random);
    const clock = new ManualClock();
    const limiter = new RateLimiter({ ...policy, clock });
    const model = callerOf(limiter);
    const open = { ...policy, name: `seed ${seed}` };
    await Promise.all(processes.map((_, at) => order(at, { open })));

    let releases: { at: number; call: Call }[] = [];
    let lastId = 0;
    function drawCall(key: string, operation = drawOne(random, OPERATIONS)): Call {
      const amount =
        operation === 'block'
          ? drawInteger(random, 1, 9_000)
          : drawInteger(random, 0, 3) * costUnit;
      return { operation, key, amount, id: ++lastId };
    }
    function expected(call: Call): Promise<unknown> {
      // A window whose counts have just expired restarts only at a RateLimiter's next call.
      limiter.peek(call.key);
      return model(call);
    }

    /** Each key gets a few concurrent calls from one process, which must apply in order. */
    async function mixedRound(): Promise<void> {
      const orders: Call[][] = processes.map(() => []);
      // Batches of only peeks, and of only decisions for distinct keys, have statements of their own.
      const only = drawOne(random, [undefined, undefined, 'decide', 'decide', 'peek'] as const);
      for (const key of KEYS) {
        const at = drawInteger(random, 0, processes.length - 1);
        const due = releases.filter((each) => !only && each.at === at && each.call.key === key);
        releases = releases.filter((each) => !due.includes(each));
        const length = drawInteger(random, 0, only === 'decide' ? 1 : 3);
        const calls = Array.from({ length }, () => drawCall(key, only));
        orders[at]!.push(...due.map(({ call }) => call), ...calls);
        for (const call of calls.filter(({ operation }) => operation === 'reserve')) {
          releases.push({ at, call: { ...call, operation: 'release' } });
        }
      }
      const answers = await Promise.all(orders.map((calls, at) => order(at, { calls })));
      expect(answers.flat()).toEqual(await Promise.all(orders.flat().map(expected)));
    }

    /** All processes race for all keys. Equal calls get the same answers in any order. */
    async function racingRound(): Promise<void> {
      const calls = (random() < 0.5 ? KEYS : [...KEYS, ...KEYS]).map(
        (key) => ({ operation: 'decide', key, amount: costUnit }) as const,
      );
      const orders = processes.map((_, at) => (at % 2 === 0 ? calls : calls.toReversed()));
      const answers = await Promise.all(orders.map((each, at) => order(at, { calls: each })));
      const sorted = (all: unknown[]) =>
        all
          .map((answer, nth) => JSON.stringify([KEYS.indexOf(orders.flat()[nth]!.key), answer]))
          .sort();
      expect(sorted(answers.flat())).toEqual(
        sorted(await Promise.all(orders.flat().map(expected))),
      );
    }

    for (let round = 0; round < ROUNDS; round += 1) {
      const ms = drawOne(random, [0, 0.1, 0.1, 0.5, 1, 2.5]) * policy.windowMs * random();
      // A RateLimiter lets the reservations of one second expire together.
      clock.advance(policy.blockMs ? 1_000 * Math.round(ms / 1_000) : Math.round(ms));
      await database.setTime(clock.monotonic());
      await (random() < 0.2 ? racingRound() : mixedRound());
    }
    const { allowed, refused } = limiter.status();
    expect(Math.min(allowed, refused)).toBeGreaterThan(5);
  });
});
