/** An orchestrated saga over three idempotent services. Shipping refuses every second order. */
import { NonRetryableError, openSagas, type StepContext, saga } from '@ds/saga';
import type { NodeEnvironment } from '@ds/sim';
import type { KeyValueStore } from '@ds/storage';
import { Requests } from '@ds/transport';
import { requestLabels } from '../labels.ts';
import { bytesOf, openStore, poll, save, textOf, unlessFault } from '../machine.ts';
import type { Cell } from '../recording.ts';
import type { Scenario, Stage } from '../stage.ts';

const VERBS = {
  stock: { run: 'reserve', compensate: 'release' },
  payment: { run: 'charge', compensate: 'refund' },
  shipping: { run: 'book', compensate: 'cancel' },
} as const;
type Service = keyof typeof VERBS;
const SERVICES = Object.keys(VERBS) as Service[];
const SHOWN_ORDERS = 6;

interface Command {
  readonly service: Service;
  readonly action: 'run' | 'compensate';
  readonly order: number;
}
type Answer = 'ok' | 'refused' | 'already done';

function channelOf({ transport, clock, random }: NodeEnvironment): Requests<Command, Answer> {
  return new Requests({
    transport,
    clock,
    random,
    name: 'services',
    decodeRequest: (plain) => plain as Command,
    decodeResponse: (plain) => plain as Answer,
  });
}

/** A saga logs the stack of an error, whose size would make the disk's work depend on the host. */
function withoutStack(error: Error): Error {
  return Object.assign(error, { stack: undefined });
}

function stateIn(store: KeyValueStore | undefined, order: number): string | undefined {
  const stored = store?.get(bytesOf(`${order}`));
  return stored && textOf(stored);
}

/** The order number is the idempotency key. A compensated order rejects a late request. */
async function openService(environment: NodeEnvironment, stage: Stage): Promise<KeyValueStore> {
  const store = await openStore(environment);
  channelOf(environment).serve(async (_from, { service, action, order }) => {
    const before = stateIn(store, order);
    const isRefused = before === 'compensate' || (service === 'shipping' && order % 2 === 0);
    if (action === 'run' && isRefused) {
      stage.note(
        'protocol',
        service,
        `${service} refuses order ${order}, so the shop compensates`,
        'warn',
      );
      return 'refused';
    }
    await save(store, `${order}`, bytesOf(action));
    if (before !== action) return 'ok';
    stage.note(
      'protocol',
      service,
      `${service} recognizes a retry of order ${order}, and skips it`,
    );
    return 'already done';
  });
  return store;
}

async function openShop(environment: NodeEnvironment, stage: Stage, orders: readonly number[]) {
  const { clock, random } = environment;
  const requests = channelOf(environment);
  const step = (service: Service) => {
    const call = (action: Command['action']) => async (context: StepContext<number, unknown>) => {
      const { input: order, signal } = context;
      const options = { timeoutMs: 600, signal, wait: true };
      const answer = await unlessFault(
        requests.request(service, { service, action, order }, options),
      );
      if (answer === undefined) throw withoutStack(new Error(`${service} did not answer`));
      if (answer === 'refused') throw withoutStack(new NonRetryableError(`${service} refused`));
    };
    const retry = { attempts: 1_000, initialMs: 100, maxMs: 300 };
    return { run: call('run'), compensate: call('compensate'), retry };
  };
  const checkout = saga<number>('checkout')
    .step('stock', step('stock'))
    .step('payment', step('payment'))
    .step('shipping', step('shipping'));
  const store = await openStore(environment);
  const sagas = await openSagas({ store, sagas: [checkout], clock, random });
  const endings = new Map<number, string>();
  const follow = async (order: number): Promise<void> => {
    const { ending } = await sagas.describe(`${order}`);
    if (ending !== undefined) endings.set(order, ending);
  };
  poll(clock, () => Promise.all(orders.filter((order) => !endings.has(order)).map(follow)));
  if (environment.boot > 1) stage.note('protocol', 'shop', 'The shop resumes the sagas in its log');
  return { endings, start: (order: number) => sagas.start(checkout, `${order}`, order) };
}

export const checkoutSaga: Scenario = (stage) => {
  /** The orders whose start was acknowledged. */
  const orders: number[] = [];
  const services = stage.addNodes(
    SERVICES,
    (environment) => openService(environment, stage),
    (store) => ({
      role: 'service',
      cells: orders.slice(-SHOWN_ORDERS).flatMap((order): Cell[] => {
        const state = stateIn(store, order);
        return state ? [{ text: `${order}`, tone: state === 'run' ? 'good' : 'warn' }] : [];
      }),
    }),
  );
  const shop = stage.addNodes(
    ['shop'],
    (environment) => openShop(environment, stage, orders),
    ({ endings }) => ({
      role: 'orchestrator',
      tone: 'accent',
      cells: orders.slice(-SHOWN_ORDERS).map((order): Cell => {
        const ending = endings.get(order);
        const tone = ending === undefined ? 'accent' : ending === 'completed' ? 'good' : 'warn';
        return { text: `${order}`, tone, isTentative: ending === undefined };
      }),
    }),
  );
  const endingOf = (order: number): string | undefined => shop('shop')?.endings.get(order);
  const narrated = new Set<number>();
  stage.every(0, 20, () => {
    for (const order of orders.filter((each) => endingOf(each) && !narrated.has(each))) {
      narrated.add(order);
      stage.note('protocol', 'shop', `Order ${order} is ${endingOf(order)}`, 'good');
    }
  });
  let placed = 0;
  const placeOrder = async (): Promise<void> => {
    const running = shop('shop');
    if (running === undefined || stage.isRepaired) return;
    const order = ++placed;
    await running.start(order);
    orders.push(order);
    stage.note('protocol', 'shop', `Order ${order} is placed`);
  };
  stage.every(300, 1_300, placeOrder);
  const servedBy = (order: number): Service[] =>
    SERVICES.filter((id) => stateIn(services(id), order) === 'run');
  return {
    label: requestLabels<Command, Answer>(
      ({ service, action, order }) => ({
        text: `${VERBS[service][action]} ${order}`,
        tone: action === 'run' ? 'accent' : 'warn',
      }),
      (answer) => answer,
    ),
    call: placeOrder,
    async script({ wait, until, inject }) {
      await until(() => servedBy(3).includes('payment'));
      await wait(10);
      await inject({ kind: 'crash', node: 'shop' });
      await wait(900);
      await inject({ kind: 'restart', node: 'shop' });
      await wait(1_800);
      await inject({ kind: 'crash', node: 'payment' });
      await wait(2_000);
      await inject({ kind: 'restart', node: 'payment' });
    },
    isSettled: () => orders.every(endingOf),
    checks() {
      const completed = orders.filter((order) => endingOf(order) === 'completed');
      const broken = orders.find(
        (order) => servedBy(order).length !== (completed.includes(order) ? SERVICES.length : 0),
      );
      const detail =
        broken === undefined
          ? `${completed.length} orders took effect in every service, and ${orders.length - completed.length} in none.`
          : `Order ${broken} is ${endingOf(broken) ?? 'unfinished'}, but holds in: ${servedBy(broken).join(', ') || 'no service'}.`;
      return [{ property: 'All or nothing', holds: broken === undefined, detail }];
    },
  };
};
