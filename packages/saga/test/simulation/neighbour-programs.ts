/** The sagas and callers that disturb the others in neighbours.ts. */
import { drawOne, type Random } from '@ds/sim';
import { type Definition, type SagaContext, type Sagas, saga } from '../../src/index.ts';

/** The journal's limit for one append, in characters. A small one keeps the simulation cheap. */
export const MAX_APPEND_LENGTH = 30_000;
/** How long a slow step or transaction takes. */
export const SLOW_MS = 15_000;

/** What a neighbour's program can do. */
export interface Caller {
  readonly id: string;
  readonly random: Random;
  readonly hasTransactionSteps: boolean;
  /** Makes a call by the neighbour's route. A clear rejection is a valid outcome. */
  send(call: (sagas: Sagas, options: { transaction?: object }) => Promise<unknown>): Promise<void>;
  elapse(ms: number): Promise<void>;
  /** Adds to the description of the neighbour, for the message of a failure. */
  note(detail: unknown): void;
}

type Shape = { readonly depth: number } | { readonly length: number };

/**
 * Each record wraps a value in a few more levels and characters, and some hold it twice. So the limits
 * lie in a band below that of the journal, and in another below half of it.
 */
function drawShape(random: Random): Shape {
  if (random() < 0.5) return { depth: 96 + Math.floor(random() * 6) };
  const limit = random() < 0.8 ? MAX_APPEND_LENGTH : MAX_APPEND_LENGTH / 2;
  return { length: limit - Math.floor(random() * 800) };
}

function valueWith(shape: Shape): unknown {
  if ('length' in shape) return 'x'.repeat(shape.length);
  return JSON.parse(`${'['.repeat(shape.depth)}1${']'.repeat(shape.depth)}`);
}

const echo = saga('echo', async (_, input: unknown) => input ?? null);
const maker = saga('maker', async (_, shape: Shape) => valueWith(shape));

/** The places where a saga's own code can store a value. */
const PLACES: Readonly<Record<string, (ctx: SagaContext, shape: Shape) => unknown>> = {
  result: (_, shape) => valueWith(shape),
  progress: (ctx, shape) => ctx.progress(valueWith(shape)),
  round: (ctx, shape) => ctx.continueAsNew({ value: valueWith(shape) }),
  step: async (ctx, shape) => void (await ctx.step('make', { run: () => valueWith(shape) })),
  transaction: async (ctx, shape) => {
    await ctx.transaction('make', { run: () => valueWith(shape) });
    await ctx.sleep(10);
  },
  catch: async (ctx, shape) => {
    const run = () => Promise.reject(new Error('down'));
    await ctx.step('make', { run, retry: { attempts: 1 }, catch: () => valueWith(shape) });
  },
  "child's input": async (ctx, shape) => void (await ctx.child('echo', echo, valueWith(shape))),
  "child's result": async (ctx, shape) => void (await ctx.child('make', maker, shape)),
};

const MODES = ['reads', 'ends', 'has a bug', 'has a failed pivot'] as const;

export function neighbourSagas(elapse: Caller['elapse']): Definition[] {
  const accept = (payload: unknown): unknown => payload;
  const refuse = (): never => {
    throw new Error('invalid');
  };
  const signals = { plain: null, checked: accept, refused: refuse };
  return [
    echo,
    maker,
    saga('reader', { signals }, async (ctx, mode: unknown) => {
      if (mode === 'ends') return;
      if (mode === 'has a bug') throw new ReferenceError('total is not defined');
      if (mode === 'has a failed pivot')
        await ctx.pivot('pay', { run: refuse, retry: { attempts: 1 } });
      if (mode === 'slow step') await ctx.step('slow', { run: () => elapse(SLOW_MS) });
      // The journal delays its append.
      if (mode === 'slow transaction') await ctx.transaction('slow', { run() {} });
      while (await ctx.receive(['plain', 'checked'], { timeoutMs: 2_000 }));
    }),
    saga('once')
      .signal('checked', { check: accept, timeoutMs: 2_000 })
      .signal('plain', { timeoutMs: 500 }),
    saga('rounds')
      .signal('checked', { check: accept })
      .continueAsNew(({ results }) => results.checked),
    saga('single', async (ctx, input: unknown) => {
      await ctx.receive('checked');
      await ctx.sleep(500);
      return input;
    }),
    saga('writer', async (ctx, { place, shape }: { place?: string; shape: Shape }) => {
      return place && (await PLACES[place]!(ctx, shape));
    }),
  ];
}

async function start(
  { id, send, elapse, note }: Caller,
  name: string,
  input: unknown,
): Promise<void> {
  note([name, input]);
  await send((sagas, options) => sagas.startByName(name, id, input, { ...options, reuseId: true }));
  await elapse(300);
}

function signal({ id, send }: Caller, payload: unknown, name = 'checked'): Promise<void> {
  return send((sagas, options) => sagas.signal(id, name, payload, options));
}

/** Sends the kinds of request that a saga which cannot read them yet may get. */
async function pester(caller: Caller, mode: string): Promise<void> {
  const { id, random, send, elapse } = caller;
  await start(caller, 'reader', mode);
  for (let sent = 0; sent < 3; sent += 1) {
    const item = { name: drawOne(random, ['checked', 'refused', 'unknown']), payload: sent };
    await send(
      drawOne<Parameters<Caller['send']>[0]>(random, [
        (sagas, options) =>
          sagas.signal(id, item.name, sent, { ...options, idempotencyKey: 'key' }),
        (sagas, options) =>
          sagas.signalWithStart('reader', id, { ...options, ...item, reuseId: true }),
        (sagas, options) => sagas.startByName('reader', id, sent ? mode : 'other', options),
      ]),
    );
    await elapse(random() * 1_000);
  }
}

export const FLOOD_SIGNALS = 240;

export const NEIGHBOURS: Readonly<Record<string, (caller: Caller) => Promise<void>>> = {
  slow: (caller) =>
    pester(
      caller,
      caller.hasTransactionSteps && caller.random() < 0.8 ? 'slow transaction' : 'slow step',
    ),

  parked: (caller) => pester(caller, drawOne(caller.random, ['has a bug', 'has a failed pivot'])),

  async flooding(caller) {
    await start(caller, 'reader', drawOne(caller.random, MODES));
    const payloads = Array.from({ length: FLOOD_SIGNALS }, (_, at) => at);
    await caller.send((sagas, options) =>
      Promise.all(payloads.map((each) => sagas.signal(caller.id, 'checked', each, options))),
    );
  },

  async 'signal at a limit'(caller) {
    const { random, note } = caller;
    const target = drawOne(random, ['reader', 'reader', 'once', 'rounds', undefined]);
    if (target) await start(caller, target, drawOne(random, MODES));
    for (let sent = 0; sent < 3; sent += 1) {
      const shape = drawShape(random);
      const name = drawOne(random, ['plain', 'checked', 'checked', 'refused']);
      note([name, shape]);
      await signal(caller, valueWith(shape), name);
    }
  },

  async 'input at a limit'({ id, random, send, note, elapse }) {
    const name = drawOne(random, ['echo', 'reader', 'once', 'rounds', 'single']);
    for (let sent = 0; sent < 2; sent += 1) {
      const shape = drawShape(random);
      const input = valueWith(shape);
      const hasSignal = name === 'single' || random() < 0.5;
      note([name, shape, { hasSignal }]);
      await send((sagas, options) =>
        hasSignal
          ? sagas.signalWithStart(name, id, { ...options, input, name: 'checked', reuseId: true })
          : sagas.startByName(name, id, input, { ...options, reuseId: true }),
      );
      await elapse(random() * 300);
    }
  },

  async 'result at a limit'(caller) {
    const { random } = caller;
    // The second run also copies the result of the first.
    for (let run = 0; run < 2; run += 1) {
      await start(caller, 'writer', {
        place: drawOne(random, Object.keys(PLACES)),
        shape: drawShape(random),
      });
    }
  },
};
