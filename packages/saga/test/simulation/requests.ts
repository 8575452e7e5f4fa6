/**
 * Two workers and a client reuse a few ids, directly and in the transactions of two stores, while
 * a worker crashes, stores are down and replies are lost. User code throws anything, or never
 * returns. It checks:
 *  1. Each acknowledged item is collected by exactly one cart, and each refused one by none.
 *  2. A handle resolves with the result of its own run.
 *  3. A signal that was committed after its saga's start is applied, even from another store.
 *  4. A refused request is visible to its caller and to the operator, and blocks no other.
 *  5. A signal that was committed before its wait's deadline wins, and a wait without one times out.
 */
import { openJournal } from '@ds/journal';
import { drawOne, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { openSagas, type Run, SagaError, type Sagas, saga } from '../../src/index.ts';
import { distant } from './distant-journal.ts';
import { Outboxes, STORES } from './outboxes.ts';

export interface RequestsRun {
  readonly carts: number;
  readonly refused: number;
  readonly held: number;
  readonly replaced: number;
  readonly lostReplies: number;
  /** Signals that were committed just before their deadline. */
  readonly closeCalls: number;
}

const CHECKOUT = 'checkout';
const THROWN: readonly unknown[] = [
  new Error('invalid'),
  undefined,
  Object.create(null),
  new SagaError('SAGA_CLOSED', 'thrown by user code'),
];

export async function runRequests(seed: number): Promise<RequestsRun> {
  const world = new World({ seed });
  const { warn } = console;
  let warnings = 0;
  console.warn = () => void (warnings += 1);
  try {
    return await run(world, () => warnings);
  } finally {
    console.warn = warn;
    await world.close();
  }
}

async function run(world: World, warnings: () => number): Promise<RequestsRun> {
  const random = world.fork('people');
  const elapse = (ms: number) => new Promise<void>((resolve) => world.after(ms, resolve));
  const check = (holds: boolean, invariant: string, detail: unknown): void => {
    if (!holds) throw world.violated(invariant, JSON.stringify(detail) ?? '', 'client');
  };

  /** By idempotency key, because a step may run again after a crash. */
  const carts = new Map<string, readonly string[]>();
  const charges = new Map<string, number>();
  const cart = saga<string[]>('cart')
    .signal<'item', string>('item')
    .choice('next', ({ results }) => (results.item!.startsWith(CHECKOUT) ? 'pay' : 'more'), {
      more: (branch) => branch.continueAsNew(({ input, results }) => [...input, results.item!]),
      pay: (branch) =>
        branch.step('paid', {
          run: async ({ input, results, idempotencyKey }) => {
            carts.set(idempotencyKey, [...input, results.item!]);
            await elapse(random() * 60);
            return carts.get(idempotencyKey);
          },
          compensate: null,
        }),
    });
  const payment = saga<number>('payment').pivot('charged', {
    run: ({ input, idempotencyKey }) => charges.set(idempotencyKey, input).get(idempotencyKey),
  });
  const review = saga('review').signal('verdict', {
    check: (payload) => {
      if (typeof payload === 'number') throw THROWN[payload];
      return payload;
    },
  });
  const invoice = saga('invoice', (ctx, dueMs: number) =>
    ctx.receive('paid', { timeoutMs: dueMs - ctx.now() }),
  );
  const hanging = saga('hanging').pivot('work', { run: () => new Promise(() => {}) });

  const database = world.addNode('database', async (environment) => {
    const journal = await openJournal({ store: new MemoryStore(), clock: environment.clock });
    return { clock: environment.clock, journal, outboxes: new Outboxes(journal, environment) };
  });
  await world.runFor(1);
  const { clock, journal, outboxes } = database.handle;
  let lostReplies = 0;
  let isCalm = true;
  const losesReply = (): boolean => !isCalm && random() < 0.02 && ++lostReplies > 0;
  const nodes = ['crashing', 'steady', 'client'].map((id) =>
    world.addNode(id, (environment) =>
      openSagas({
        journal: { ...distant(journal, environment, losesReply), ...outboxes.methods },
        sagas: id === 'client' ? [] : [cart, payment, review, hanging, invoice],
        clock: environment.clock,
        random: environment.random,
        leaseMs: 4_000,
        maxRunning: 3,
      }),
    ),
  );
  for (const node of nodes)
    await world.runUntil(() => node.state === 'running', { withinMs: 5_000 });
  // Each process sees the workers' first heartbeats.
  await world.runFor(2_000);
  isCalm = false;
  const [, steady, client] = nodes.map(({ handle }): Sagas => handle);

  let refused = 0;
  const inStore = <T>(
    body: (transaction: object) => Promise<T>,
    store: string = drawOne(random, STORES),
  ) => outboxes.transaction(store, body);
  const later = (): Promise<void> => elapse(random() < 0.5 ? 0 : random() * 600);
  const waits: Promise<unknown>[] = [];
  let outcome: { error?: unknown } | undefined;
  const end = (error?: unknown): void => void (outcome ??= { error });

  const sent: string[] = [];
  const add = async (id: string, item: string): Promise<void> => {
    const sagas = drawOne(random, [steady!, client!]);
    const options = { input: [], name: 'item', payload: item, reuseId: true };
    const send = (more?: object): Promise<Run<unknown>> =>
      random() < 0.4
        ? inStore((transaction) =>
            sagas.signalWithStart('cart', id, { ...options, ...more, transaction }),
          )
        : sagas.signalWithStart('cart', id, { ...options, ...more });
    const keyed = { idempotencyKey: item };
    const runs = await Promise.all(random() < 0.25 ? [send(keyed), send(keyed)] : [send()]);
    sent.push(item);
    for (const each of runs) {
      const own = later().then(async () => {
        const { paid } = (await each.result()) as { paid: string[] };
        check(paid.includes(item), 'a handle has the cart of its item', [item, paid]);
      });
      waits.push(own.catch(end));
    }
  };

  const paid: number[] = [];
  const pay = async (amount: number): Promise<void> => {
    const sagas = drawOne(random, [steady!, client!]);
    const options = { reuseId: random() < 0.8 };
    const isDirect = random() < 0.5;
    try {
      const started = await (isDirect
        ? sagas.startByName('payment', 'p', amount, options)
        : inStore((transaction) =>
            sagas.startByName('payment', 'p', amount, { ...options, transaction }),
          ));
      await later();
      const { charged } = (await started.result()) as { charged: number };
      check(charged === amount, 'a handle has the result of its own run', [amount, charged]);
      paid.push(amount);
    } catch (error) {
      if ((error as SagaError).code !== 'SAGA_ID_TAKEN') throw error;
      refused += Number(!isDirect);
    }
  };

  const judge = async (id: string): Promise<void> => {
    const [first, second] = random() < 0.5 ? STORES : STORES.toReversed();
    const signal = (payload: unknown, idempotencyKey: string) =>
      inStore(
        (transaction) => client!.signal(id, 'verdict', payload, { transaction, idempotencyKey }),
        second,
      );
    const statusOf = async (key: string) => (await client!.receipt(id, key))?.status;
    const started = await inStore(
      (transaction) => client!.startByName('review', id, null, { transaction, reuseId: true }),
      first,
    );
    const serial = `${world.now}`;
    await signal(Math.floor(random() * THROWN.length), `invalid ${serial}`);
    await signal(`good ${serial}`, `valid ${serial}`);
    await signal('second', `second ${serial}`);
    const { verdict } = (await started.result()) as { verdict: string };
    check(verdict === `good ${serial}`, 'a signal follows its start', [serial, verdict]);
    await signal('late', `late ${serial}`);
    const statuses = await Promise.all(
      ['invalid', 'valid', 'late'].map((each) => statusOf(`${each} ${serial}`)),
    );
    check(String(statuses) === 'refused,applied,refused', 'a caller sees each outcome', statuses);
    // The second signal does nothing if it arrives before the saga has ended.
    const isSecondRefused = (await statusOf(`second ${serial}`)) === 'refused';
    refused += isSecondRefused ? 3 : 2;
  };

  let closeCalls = 0;
  const bill = async (id: string): Promise<void> => {
    const dueMs = Math.ceil(clock.now()) + 400;
    const started = await client!.startByName('invoice', id, dueMs);
    await elapse(Math.max(0, dueMs - clock.now() - 1 - random() * 50));
    const isPaid = clock.now() < dueMs && random() < 0.8;
    if (isPaid) await inStore((transaction) => client!.signal(id, 'paid', true, { transaction }));
    closeCalls += Number(isPaid);
    const hasSignal = (await started.result()) === true;
    check(hasSignal === isPaid, 'a committed signal wins against a later timeout', [id, isPaid]);
  };

  const times = async (count: number, restMs: number, work: (serial: number) => Promise<void>) => {
    for (let serial = 0; serial < count; serial += 1) {
      await elapse(random() * restMs);
      await work(serial);
    }
  };
  const shop = (name: string) =>
    times(6, 50, (serial) => add('c', `${random() < 0.3 ? CHECKOUT : 'item'} ${name}${serial}`));
  const crashesEarly = random() < 0.5;
  if (crashesEarly) world.after(random() * 500, () => world.crash('crashing'));
  const all = async (): Promise<void> => {
    await inStore((transaction) => client!.startByName('hanging', 'h', null, { transaction }));
    await Promise.all([
      ...['x', 'y', 'z'].map(shop),
      ...[0, 100].map((base) => times(3, 60, (serial) => pay(base + serial))),
      times(2, 100, () => judge('r')),
    ]);
    isCalm = true;
    outboxes.hasOutages = false;
    // Every request is applied before the last checkout.
    await client!.receipt('c', 'none');
    await add('c', `${CHECKOUT} at last`);
    await Promise.all(waits);

    isCalm = false;
    outboxes.hasOutages = true;
    if (!crashesEarly) world.after(random() * 1_000, () => world.crash('crashing'));
    await Promise.all(['i', 'j'].map((id) => times(2, 50, (serial) => bill(id + serial))));
  };
  all().then(end, end);
  await world.runUntil(() => outcome !== undefined, { withinMs: 120_000 });
  if (outcome!.error !== undefined) throw outcome!.error;

  const collected = [...carts.values()].flat();
  check(String(collected.toSorted()) === String(sent.toSorted()), 'each item is collected once', [
    collected,
    sent,
  ]);
  const byValue = (a: number, b: number): number => a - b;
  const charged = [...charges.values()].sort(byValue);
  check(String(charged) === String(paid.sort(byValue)), 'each payment is charged once', [
    charged,
    paid,
  ]);
  const count = async (stream: string) => {
    let head: number | undefined;
    void journal.head(stream).then((version) => (head = version));
    await world.runUntil(() => head !== undefined, { withinMs: 1_000 });
    return head!;
  };
  const recorded = await count('saga-refused/requests');
  check(recorded === refused && warnings() <= refused, 'the operator sees each refusal', [
    recorded,
    refused,
  ]);
  const held = await count('saga-receipt/held');
  return {
    carts: carts.size,
    refused,
    held,
    replaced: await count('saga-receipt/runs/c'),
    lostReplies,
    closeCalls,
  };
}
