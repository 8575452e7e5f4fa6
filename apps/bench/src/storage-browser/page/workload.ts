/** Loads records in random order, reopens the store, and then reads and writes it. Runs in a worker. */
import { draws } from '../../random.ts';
import { type Put, SUBJECTS } from './subjects.ts';

declare function report(value: unknown): Promise<unknown>;

const VALUE_BYTES = 100;
const LOAD_BATCH = 1_000;
const GET_BATCH = 100;
const DURATION_MS = 700;

const settings = new URLSearchParams(location.search);
const draw = draws(1);
const records = Array.from({ length: Number(settings.get('records')) }, (_, i): Put => {
  // An odd multiplier permutes the 32-bit integers, so the keys are distinct.
  const key = String(Math.imul(i, 0x9e3779b1) >>> 0).padStart(16, '0');
  const value = Uint8Array.from({ length: VALUE_BYTES }, () => draw() * 256);
  return { type: 'put', key: new TextEncoder().encode(key), value };
});
const anyRecord = (): Put => records[Math.floor(draw() * records.length)]!;

/** Records per second. Repeats `step`, which returns its count of records, for `durationMs`. */
async function rate(step: () => Promise<number>, durationMs = DURATION_MS): Promise<number> {
  const startMs = performance.now();
  let count = 0;
  do count += await step();
  while (performance.now() - startMs < durationMs);
  return (count * 1_000) / (performance.now() - startMs);
}

function checked(bytes: number, count: number): number {
  if (bytes !== count * VALUE_BYTES) throw new Error(`read ${bytes} bytes in ${count} records`);
  return count;
}

const open = await SUBJECTS[settings.get('subject')!]!();
// The browser is still starting its other processes.
await new Promise((resolve) => setTimeout(resolve, 1_000));
let store = await open();
// Closing counts, so that no store leaves its work for later.
const load = await rate(async () => {
  for (let at = 0; at < records.length; at += LOAD_BATCH) {
    await store.write(records.slice(at, at + LOAD_BATCH), false);
  }
  await store.close();
  return records.length;
}, 0);
const startMs = performance.now();
store = await open();
const openMs = performance.now() - startMs;
const anyKeys = (): Uint8Array[] => Array.from({ length: GET_BATCH }, () => anyRecord().key);

await report({
  'a. load': load,
  'b. get': await rate(async () => checked(await store.get(anyKeys()), GET_BATCH)),
  'c. scan': await rate(async () => checked(await store.scan(), records.length)),
  'd. durable put': await rate(async () => {
    await store.write([anyRecord()], true);
    return 1;
  }),
  'e. open': openMs,
});
