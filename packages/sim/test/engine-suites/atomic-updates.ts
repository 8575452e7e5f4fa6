/**
 * Generated callers read and write a few numbers, with nothing awaited in between, while uploads
 * stall the store or fill its disk, and a bulk load runs. The power then fails in mid-work.
 *
 * The model replays the writes that took effect, in call order. Each must have read exactly the
 * model's state before it. That also catches a caller who reads one key and writes another.
 */
import { type Edit, importPatched, type Patch } from '@ds/internal/planted';
import { drawInteger, drawOne, type Random, SimDisk, seededRandom } from '@ds/sim';
import type {
  EngineTransaction,
  Entry,
  FileSystem,
  KeyValueStore,
  Operation,
  Reader,
  StorageError,
  WriteOptions,
} from '@ds/storage';
import { describe, expect, it } from 'vitest';

interface Store extends KeyValueStore {
  transact<T>(work: (tx: EngineTransaction) => T, options?: WriteOptions): Promise<T>;
  bulkLoad?(entries: AsyncIterable<Entry>): Promise<number>;
}
type Open = (place: { fileSystem: FileSystem; directory: string }) => Promise<Store>;
type Setting = 'stall' | 'full disk' | 'bulk load';
type Numbers = Record<string, number | undefined>;

/** One call. It also deletes its own receipt, which shows after a crash whether it took effect. */
interface Call {
  readonly receipt: string;
  readonly kind: string;
  readonly durable: boolean;
  reads: Numbers;
  writes: Numbers;
  outcome?: string;
}

const KEYS = ['a', 'b', 'c'];
const CALLERS = 6;
const CALLS = 40;
const REFUSAL = { stall: undefined, 'full disk': 'STORAGE_FULL', 'bulk load': 'STORAGE_BUSY' };

const text = (value: unknown) => new TextEncoder().encode(String(value));
const operation = (key: string, value: number | undefined): Operation =>
  value === undefined
    ? { type: 'delete', key: text(key) }
    : { type: 'put', key: text(key), value: text(value) };

function numberAt(reader: Reader, key: string): number | undefined {
  const value = reader.get(text(key));
  return value && Number(new TextDecoder().decode(value));
}

/** Waits in microtasks, so that a seed always gives the same schedule. */
async function pause(ticks: number): Promise<void> {
  for (let left = ticks; left > 0; left -= 1) await undefined;
}

/** Reads, and decides what to write. */
const PROGRAMS: Record<string, (reader: Reader, from: string, to: string) => Partial<Call>> = {
  increment: (reader, key) => {
    const value = numberAt(reader, key);
    return { reads: { [key]: value }, writes: { [key]: (value ?? 0) + 1 } };
  },
  'read one key and write another': (reader, from, to) => {
    const value = numberAt(reader, from);
    return { reads: { [from]: value }, writes: { [to]: (value ?? 0) + 7 } };
  },
  'scan and delete': (reader, _, to) => {
    const reads: Numbers = Object.fromEntries(KEYS.map((key) => [key, undefined]));
    for (const { key, value } of reader.range({ gte: text('a'), lt: text('d') })) {
      reads[new TextDecoder().decode(key)] = Number(new TextDecoder().decode(value));
    }
    return { reads, writes: { [to]: undefined } };
  },
  'blind put': (_, key) => ({ writes: { [key]: 1_000 } }),
};

function submit(store: Store, call: Call, random: Random): Promise<unknown> {
  const [from, to] = KEYS.toSpliced(drawInteger(random, 0, 2), 1) as [string, string];
  const program = drawOne(random, Object.values(PROGRAMS));
  const options = { durable: call.durable };
  const batchOf = (reader: Reader): Operation[] => {
    Object.assign(call, program(reader, from, to));
    const writes = Object.entries({ ...call.writes, [call.receipt]: undefined });
    return writes.map(([key, value]) => operation(key, value));
  };
  if (call.kind === 'plain') return store.write(batchOf(store), options);

  return store.transact((tx) => {
    const batch = batchOf(tx);
    if (call.kind === 'through the store') store.write(batch).catch(() => {});
    for (const each of batch) {
      if (each.type === 'put') tx.put(each.key, each.value);
      else if (each.type === 'delete') tx.delete(each.key);
    }
    return call.kind === 'awaiting' ? pause(1) : undefined;
  }, options);
}

function checkAgainstModel(reader: Reader, calls: readonly Call[]): void {
  const model: Numbers = {};
  let lost: Call | undefined;
  for (const call of calls) {
    if (numberAt(reader, call.receipt) === 0) {
      if (call.outcome !== 'ok') continue;
      expect(call.durable, `the durable ${call.receipt} is lost`).toBe(false);
      lost = call;
      continue;
    }
    expect(lost, `${call.receipt} has outlived an earlier write`).toBeUndefined();
    expect(call.outcome ?? 'ok', `the rejected ${call.receipt} has taken effect`).toBe('ok');
    for (const [key, value] of Object.entries(call.reads)) {
      expect(value, `${call.receipt} rests on an outdated '${key}'`).toBe(model[key]);
    }
    Object.assign(model, call.writes);
  }
  expect(KEYS.map((key) => numberAt(reader, key))).toEqual(KEYS.map((key) => model[key]));
}

/** Returns the situations that the run has reached. */
async function run(open: Open, setting: Setting, seed: number): Promise<Set<string>> {
  const random = seededRandom(seed);
  const draw = (below: number) => drawInteger(random, 0, below - 1);
  const disk = new SimDisk({ random, defer: (_, fire) => void pause(draw(12)).then(fire) });
  const store = await open({ fileSystem: disk.fileSystem(), directory: 'd' });
  const receipts = Array.from({ length: CALLERS * CALLS + 1 }, (_, i) => `receipt ${i}`);
  await store.write(
    receipts.map((receipt) => operation(receipt, 0)),
    { durable: true },
  );
  if (setting === 'full disk') disk.configure({ capacityBytes: disk.status().bytes + 150_000 });

  const calls: Call[] = [];
  const reached = new Set<string>();
  // Half of the runs end with a crash in mid-work, and the others with one afterwards.
  const crashAtCall = seed % 2 === 0 ? CALLERS * CALLS - draw(100) : undefined;
  let hasCrashed = false;

  async function perform(kind: string, durable: boolean, start: (call: Call) => Promise<unknown>) {
    const call: Call = { receipt: receipts[calls.length]!, kind, durable, reads: {}, writes: {} };
    calls.push(call);
    const settled = start(call).then(
      () => undefined,
      (error: StorageError) => error,
    );
    if (calls.length === crashAtCall) {
      hasCrashed = true;
      disk.crash();
    }
    const error = await settled;
    if (hasCrashed) return;

    call.outcome = error === undefined ? 'ok' : (error.code ?? error.message);
    reached.add(`${kind}: ${call.outcome}`);
    if (error?.message.includes('outdated')) reached.add('outdated read');
    if (error?.message.includes('gave way')) reached.add('overtaking deletion');
  }

  async function caller(): Promise<void> {
    for (let count = 0; count < CALLS && !hasCrashed; count += 1) {
      const kinds = ['plain', 'plain', 'plain', 'transaction', 'awaiting', 'through the store'];
      await perform(drawOne(random, kinds), draw(2) === 0, (call) => submit(store, call, random));
      await pause(draw(20));
    }
  }

  async function uploader(name: number): Promise<void> {
    for (let count = 0; count < 30 && !hasCrashed; count += 1) {
      const value = Uint8Array.from({ length: 1_200 }, () => draw(256));
      const key = text(`upload ${name} ${draw(30)}`);
      const change: Operation = draw(5) > 0 ? { type: 'put', key, value } : { type: 'delete', key };
      const written = store.write([change]);
      if ((store.status() as { writers?: string }).writers === 'held') reached.add('stall');
      await written.catch((error: StorageError) => {
        if (!hasCrashed) expect(error.code).toBe(REFUSAL[setting]);
      });
      if (setting !== 'stall') await pause(draw(20));
    }
  }

  async function loader(): Promise<void> {
    await pause(draw(400));
    await perform('load', true, (call) => {
      call.writes = { a: 500, b: 600 };
      async function* entries(): AsyncGenerator<Entry> {
        for (const [key, value] of Object.entries({ ...call.writes, [call.receipt]: 1 })) {
          await pause(30);
          yield { key: text(key), value: text(value) };
        }
      }
      return store.bulkLoad!(entries());
    });
  }

  await Promise.all([
    ...Array.from({ length: CALLERS }, caller),
    ...Array.from({ length: 12 }, (_, name) => uploader(name)),
    setting === 'bulk load' && loader(),
  ]);
  for (const { kind, outcome } of calls.filter((call) => call.outcome !== undefined)) {
    const isMisuse = kind === 'awaiting' || kind === 'through the store';
    const expected = isMisuse ? 'STORAGE_INVALID_ARGUMENT' : 'ok';
    const mayBeRefused = kind === 'plain' || setting === 'full disk';
    expect([expected, mayBeRefused && REFUSAL[setting]], kind).toContain(outcome);
  }
  if (!hasCrashed) {
    const allKept = calls.map((call) => ({ ...call, durable: true }));
    checkAgainstModel(store, allKept);
    disk.crash();
  }

  await store.close().catch(() => {});
  await using reopened = await open({ fileSystem: disk.fileSystem(), directory: 'd' });
  checkAgainstModel(reopened, calls);
  return reached;
}

const edit = (file: string, find: string, replace: string): Edit => ({
  file: `packages/storage/src/${file}`,
  find,
  replace,
});

const SHARED_BUGS: Record<string, [Setting, Patch]> = {
  'a write behind an unseen one is accepted': [
    'full disk',
    edit('engine/write-queue.ts', 'wasRead && this.#hidesChanges', 'false'),
  ],
  'a deletion overtakes puts that are applied later': [
    'full disk',
    edit(
      'engine/write-queue.ts',
      'if (overtakes) this.#rejectPuts();',
      'this.#hidesChanges &&= !overtakes;',
    ),
  ],
  'a transaction reads before its turn': [
    'full disk',
    edit(
      'engine/write-queue.ts',
      "return this.#enqueue('transaction', bindContext(prepare), options);",
      "const batch = prepare(); return this.#enqueue('transaction', () => batch, options);",
    ),
  ],
  'a write through the store survives the rollback': [
    'stall',
    edit('engine/store-state.ts', 'throw this.#refuse(this.#work, WRITE_THROUGH_STORE);', ';'),
  ],
  'a function that awaits is committed': [
    'stall',
    edit('transactions/transact.ts', 'synchronous(work(transaction))', 'work(transaction)'),
  ],
};

export interface AtomicUpdates<Module> {
  /** The engine's entry point, which is loaded again for each planted bug. */
  readonly module: URL;
  opener(module: Module): Open;
  /** The situations that the runs of each setting must reach. */
  readonly settings: Partial<Record<Setting, readonly string[]>>;
  readonly seeds: readonly number[];
}

export function describeAtomicUpdates<Module>(engine: AtomicUpdates<Module>): void {
  it.each(Object.keys(engine.settings) as Setting[])(
    'updates equal a model beside a %s, also after a crash',
    async (setting) => {
      const open = engine.opener(await importPatched<Module>(engine.module));
      const reached = new Set<string>();
      for (const seed of engine.seeds) {
        const seen = await run(open, setting, seed).catch((cause) => {
          throw new Error(`replay with DS_SEED=${seed}: ${cause.message}`, { cause });
        });
        for (const situation of seen) reached.add(situation);
      }
      const situations = ['plain: ok', 'transaction: ok', ...engine.settings[setting]!];
      expect([...reached]).toEqual(expect.arrayContaining(situations));
    },
  );
}

/** The engines share the code of most bugs, so one engine's test is enough for those. */
export function describePlantedUpdates<Module>(
  engine: AtomicUpdates<Module>,
  ownBugs: Record<string, [Setting, Patch]>,
): void {
  describe('generated updates catch the bug', () => {
    it.each(Object.entries({ ...SHARED_BUGS, ...ownBugs }))('%s', async (_, [setting, patch]) => {
      const planted = engine.opener(await importPatched<Module>(engine.module, patch));
      for (let seed = 1; seed <= 20; seed += 1) {
        const error = await run(planted, setting, seed).catch((thrown) => thrown);
        if (error instanceof Set) continue;
        expect(error.name, error.stack).toBe('AssertionError');
        await run(engine.opener(await importPatched<Module>(engine.module)), setting, seed);
        return;
      }
      expect.fail('no seed has caught it');
    });
  });
}
