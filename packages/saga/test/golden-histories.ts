/** The sagas of `golden/histories-1.json`, which `play` generated. */
import { type Definition, type HistoryEntry, NonRetryableError, saga } from '../src/index.ts';
import { Fixture } from './unit/fixture.ts';

const step = { run: (): string => 'done', compensate: (): void => {} };
const inner = saga<number>('inner').step('reserve', step).sleep('pause', 5);

export const golden: Readonly<Record<'completed' | 'compensated' | 'parked', Definition>> = {
  completed: saga<number>('completed')
    .step('first', { ...step, run: ({ attempt }) => (attempt < 2 ? fail() : 'done') })
    .include('inner', inner, ({ input }) => input + 1)
    .choice('size', () => 'big', { big: (b) => b.step('lorry', step), small: (b) => b })
    .parallel({
      left: (b) => b.transaction('count', { run: () => 7, compensate: null }),
      right: (b) => b.signal('go').signal('late', { timeoutMs: 10 }),
    })
    .pivot('decide', { run: () => 'decided' })
    .step('last', { run: () => 'done' }),
  compensated: saga<number>('compensated')
    .step('first', step)
    .include('inner', inner, () => 5)
    .transaction('count', { run: () => 7, compensate: () => {} })
    .step('refused', {
      run: () => {
        throw new NonRetryableError('no');
      },
      compensate: null,
    }),
  parked: saga<number>('parked').pivot('broken', { run: fail, retry: { attempts: 1 } }),
};

function fail(): never {
  throw new Error('no reply');
}

/** Runs each saga to its end and returns the histories. */
export async function play(): Promise<Record<string, HistoryEntry[]>> {
  const place = new Fixture({ sagas: Object.values(golden) });
  const sagas = await place.open();
  const histories: Record<string, HistoryEntry[]> = {};
  for (const [id, definition] of Object.entries(golden)) {
    const run = await place.until(sagas.start(definition, id, 3));
    if (id === 'completed') await place.until(sagas.signal(id, 'go', { by: 'Ada' }));
    await place.until(run.result().catch(() => {}));
    const history: HistoryEntry[] = [];
    const read = async (): Promise<void> => {
      for await (const { number: _, ...entry } of sagas.history(id)) history.push(entry as never);
    };
    await place.until(read());
    histories[id] = history;
  }
  return histories;
}
