/** Loads records, reloads the page twice, and then reads and writes random ones from the main thread. */
import { draws } from '../../random.ts';
import { pause, ROWS } from './opening.ts';
import { SUBJECTS, type Subject, type User } from './subjects.ts';

declare function report(value: unknown): Promise<unknown>;

const BATCH = 1_000;
const PAGE = 20;
const WARM_UP_MS = 300;
const DURATION_MS = 1_500;

const settings = new URLSearchParams(location.search);
const records = Number(settings.get('records'));
const draw = draws(1);
const keyOf = (i: number): string => `user:${String(i).padStart(8, '0')}`;
const anyIndex = (): number => Math.floor(draw() * (records - PAGE));
const anyBatch = (): number[] => Array.from({ length: BATCH }, anyIndex);

function entryOf(i: number): [string, User] {
  const user = { name: `User ${i}`, email: `user${i}@example.com`, age: i % 90, tags: ['a', 'b'] };
  return [keyOf(i), user];
}

async function open(): Promise<Subject> {
  const library = '/library.js';
  return SUBJECTS[settings.get('subject')!]!((await import(library)) as never);
}

function check(found: readonly unknown[], count: number): void {
  const length = found.filter((each) => each !== undefined).length;
  if (length !== count) throw new Error(`found ${length} records instead of ${count}`);
}

async function callsPerSecond(call: () => Promise<unknown>): Promise<number> {
  let rate = 0;
  for (const durationMs of [WARM_UP_MS, DURATION_MS]) {
    const startMs = performance.now();
    let count = 0;
    for (; performance.now() - startMs < durationMs; count += 1) await call();
    rate = (count * 1_000) / (performance.now() - startMs);
  }
  return rate;
}

async function load(): Promise<void> {
  const store = await open();
  for (let at = 0; at < records; at += BATCH) {
    await store.putMany(Array.from({ length: BATCH }, (_, i) => entryOf(at + i)));
  }
  location.replace(`/page?${settings}&step=open`);
}

/** Only the first time follows writes, so only then does an engine have a log to replay. */
async function reopen(): Promise<void> {
  await pause();
  const startMs = performance.now();
  const store = await open();
  check([await store.get(keyOf(0))], 1);
  settings.append('openMs', `${performance.now() - startMs}`);
  if (settings.getAll('openMs').length === 1) return location.replace(`/page?${settings}`);
  if (settings.get('tab') !== 'second') return measure(store);
  settings.set('step', 'measure');
  window.open(`/page?${settings}`, '_blank', 'noopener');
}

async function measure(store: Subject): Promise<void> {
  await pause();
  const { page } = store;
  const [openMs, openAgainMs] = settings.getAll('openMs').map(Number);
  await report({
    'b. get 1,000': await callsPerSecond(async () =>
      check(await store.getMany(anyBatch().map(keyOf)), BATCH),
    ),
    'c. get': await callsPerSecond(async () => check([await store.get(keyOf(anyIndex()))], 1)),
    'e. page of 20':
      page && (await callsPerSecond(async () => check(await page(keyOf(anyIndex()), PAGE), PAGE))),
    'd. put': await callsPerSecond(() => store.put(...entryOf(anyIndex()))),
    'a. put 1,000': await callsPerSecond(() => store.putMany(anyBatch().map(entryOf))),
    [ROWS.open]: openMs,
    [ROWS.openAgain]: openAgainMs,
  });
}

const step = settings.get('step');
if (step === null) await load();
else if (step === 'open') await reopen();
else await measure(await open());
