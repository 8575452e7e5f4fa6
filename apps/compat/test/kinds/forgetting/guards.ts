/** Everything that prevents a repeat, with default options, and the other work that could displace it. */
import { openBroker } from '@ds/broker';
import { ManualClock } from '@ds/clock/memory';
import { aggregate, openEventStore } from '@ds/eventstore';
import { openJournal } from '@ds/journal';
import { RateLimiter } from '@ds/ratelimit';
import { limiterId, readPolicy } from '@ds/ratelimit/internal';
import { IdempotentCalls } from '@ds/resilience/idempotency';
import { openSagas, type SagaContext, saga } from '@ds/saga';
import { MemoryStore } from '@ds/storage/memory';
// @boundaries-ignore a whole cluster would take seconds to serve a thousand names
import { LimiterTable } from '../../../../../packages/cluster/src/services/limiter-table.ts';
import { closedLater } from '../parts/histories.ts';

/** Makes the request with this key, and resolves to whether it took effect. */
export type Request = (key: string) => boolean | Promise<boolean>;

export interface Guard {
  /** The number of other requests before the repetition. It exceeds the counts that the guard has. */
  readonly others: number;
  open(): Request | Promise<Request>;
}

const ONCE_A_DAY = { limit: 1, per: 'day' } as const;

const newJournal = async () => closedLater(await openJournal({ store: new MemoryStore() }));
const newBroker = async () => closedLater(await openBroker({ journal: await newJournal() }));

/** A saga whose id is reused, with one run for each signal. */
function runPerSignal(kind: 'builder' | 'function', route: 'signal' | 'signalWithStart'): Guard {
  return {
    others: 270,
    async open() {
      const credited: unknown[] = [];
      const credit = (key: unknown) => ({ run: () => credited.push(key), compensate: null });
      const account =
        kind === 'builder'
          ? saga('account')
              .signal('paid')
              .step('credit', {
                run: ({ results }) => credited.push(results.paid),
                compensate: null,
              })
          : saga('account', async (ctx: SagaContext) => {
              await ctx.step('credit', credit(await ctx.receive('paid')));
            });
      const sagas = closedLater(await openSagas({ store: new MemoryStore(), sagas: [account] }));
      const pay = async (key: string): Promise<void> => {
        if (route === 'signal') {
          await sagas.startByName('account', 'ada', undefined, { reuseId: true });
          return void (await sagas.signal('ada', 'paid', key, { idempotencyKey: key }));
        }
        const signal = { name: 'paid', payload: key, idempotencyKey: key, reuseId: true };
        await sagas.signalWithStart(account as never, 'ada', signal as never);
      };
      return async (key) => {
        const before = credited.length;
        await pay(key);
        // The run that `start` began for a repetition still waits, and reads this signal instead.
        if (route === 'signal' && key === 'first' && before > 0) {
          await Promise.allSettled([sagas.signal('ada', 'paid', '')]);
        }
        await sagas.result('ada');
        return credited.slice(before).includes(key);
      };
    },
  };
}

/** The cluster's leader, with a name for each key. */
function leaderLimits(): (name: string, ...call: unknown[]) => boolean {
  const table = new LimiterTable(new ManualClock());
  const policy = readPolicy(ONCE_A_DAY);
  return (name, ...call) => table.apply([limiterId(name, policy), ...call])?.allowed === true;
}

export const GUARDS: Readonly<Record<string, Guard>> = {
  "a record's id": {
    others: 1_100,
    async open() {
      const journal = await newJournal();
      return async (id) =>
        (await journal.append([{ stream: 'inbox', records: [{ type: 'paid', id }] }])).added > 0;
    },
  },
  "a command's id, across snapshots": {
    others: 300,
    async open() {
      const account = aggregate('account', {
        initialState: 0,
        decide: (_: null) => ({ type: 'paid' }),
        evolve: (count) => count + 1,
      });
      const events = closedLater(await openEventStore({ store: new MemoryStore() }));
      return async (id) => (await events.execute(account, 'ada', null, { id })).events.length > 0;
    },
  },
  "a message's id": {
    others: 1_100,
    async open() {
      const topic = await (await newBroker()).topic('payments');
      return async (id) => (await topic.publish({ key: 'ada', value: 1, id })).added > 0;
    },
  },
  "a waiting job's deduplicationId": {
    others: 600,
    async open() {
      const queue = await (await newBroker()).queue('mails');
      const ids = new Set<unknown>();
      return async (deduplicationId) =>
        ids.size < ids.add(await queue.add(null, { deduplicationId })).size;
    },
  },
  'an idempotency key of a call': {
    others: 1_100,
    open() {
      const clock = new ManualClock();
      const calls = new IdempotentCalls({ store: new MemoryStore(), prefix: 'charges/', clock });
      return async (key) => {
        let hasRun = false;
        await calls.run(key, async () => (hasRun = true));
        return hasRun;
      };
    },
  },
  "the key of a builder's signalWithStart": runPerSignal('builder', 'signalWithStart'),
  "the key of a builder's signal": runPerSignal('builder', 'signal'),
  "the key of a function's signalWithStart": runPerSignal('function', 'signalWithStart'),
  "a limiter's count": {
    others: 20_000,
    open() {
      const limiter = new RateLimiter({ ...ONCE_A_DAY, clock: new ManualClock() });
      return (key) => limiter.decide(key).allowed;
    },
  },
  "the count of a cluster's limiter, among other names": {
    others: 2_100,
    open() {
      const ask = leaderLimits();
      return (name) => ask(name, 'decide', 'ada', 1);
    },
  },
  "a block of a cluster's limiter, among other names": {
    others: 2_100,
    open() {
      const ask = leaderLimits();
      return (name) => {
        const isAllowed = ask(name, 'peek', 'ada', 1);
        ask(name, 'block', 'ada', 60_000);
        return isAllowed;
      };
    },
  },
};
