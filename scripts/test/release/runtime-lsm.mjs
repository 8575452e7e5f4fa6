// Takes an LSM tree through flushes and compactions that are large enough for the kernel's loops and
// for a worker thread, and reads everything back.
import { openLsm } from '@ds/storage-lsm';

const RECORDS = 3_000;
const BATCH = 100;

/** Digits that hardly compress, and words that do. */
function recordOf(id) {
  const digits = Array.from({ length: 50 }, (_, i) => Math.sin(50 * id + i));
  return { id, digits, words: 'the same words '.repeat(60) };
}

/**
 * @param {{ kernel: 'WebAssembly' | 'JavaScript', hasThread: boolean }} expected
 * @param {object} [options] for `openLsm`
 * @throws if a record is wrong, or if the store did its work in another way
 */
export async function exercise(expected, options) {
  const seen = { kernel: 'JavaScript', hasThread: false };
  if (globalThis.WebAssembly !== undefined) {
    WebAssembly.Instance = class extends WebAssembly.Instance {
      constructor(...args) {
        super(...args);
        seen.kernel = 'WebAssembly';
      }
    };
  }
  const db = await openLsm('data', { memtableBytes: 2 << 20, ...options });
  for (let first = 0; first < RECORDS; first += BATCH) {
    const ids = Array.from({ length: BATCH }, (_, i) => ((first + i) * 7919) % RECORDS);
    await Promise.all(ids.map((id) => db.put(id, recordOf(id))));
  }
  const watch = setInterval(() => {
    const { merge } = db.store.status();
    if (merge?.isElsewhere) seen.hasThread = true;
  }, 1);
  await db.store.compactRange().finally(() => clearInterval(watch));
  const { merges, failedJobs } = db.store.status();
  seen.hasThread &&= failedJobs === 0;

  await db.store.verify();
  let bytes = 0;
  for (let id = 0; id < RECORDS; id += 1) {
    const json = JSON.stringify(recordOf(id));
    check(JSON.stringify(db.get(id)) === json, `record ${id} is wrong`);
    bytes += json.length;
  }
  check([...db.range()].length === RECORDS, 'a scan misses records');
  check(merges > 0, 'nothing was compacted');
  check(db.store.approximateSize() < 0.7 * bytes, 'the tables are not compressed');
  await db.close();
  const isExpected = seen.kernel === expected.kernel && seen.hasThread === expected.hasThread;
  check(isExpected, `expected ${JSON.stringify(expected)}, got ${JSON.stringify(seen)}`);
}

function check(holds, problem) {
  if (!holds) throw new Error(problem);
}
