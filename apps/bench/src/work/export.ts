/** Sums all accounts of a bank from a snapshot, while 64 callers move money between them. */
import { withMembers } from './members.ts';
import { rateOf, setting } from './workload.ts';

const BALANCE = 100;
const BATCH = 1_000;
/** Concurrent batches share their commits. */
const LOADERS = 4;
/** A baseline from code that is not optimized yet would flatter the share. */
const WARM_UP_MS = 10_000;
const BASELINE_MS = 5_000;
const keys = setting('keys');
const account = (number: number): string => `account/${number}`;

await withMembers(setting('members'), async (cluster) => {
  const bank = await cluster.store<number>(
    'bank',
    { topology: 'raft', shards: 4 },
    { encoding: 'json' },
  );
  let loaded = 0;
  const load = async (): Promise<void> => {
    while (loaded < keys) {
      const first = loaded;
      loaded = Math.min(keys, first + BATCH);
      await bank.batch(
        Array.from({ length: loaded - first }, (_, at) => ({
          type: 'put',
          key: account(first + at),
          value: BALANCE,
        })),
      );
    }
  };
  const loadStartMs = performance.now();
  await Promise.all(Array.from({ length: LOADERS }, load));
  const loadMs = performance.now() - loadStartMs;
  const transfer = (): Promise<void> => {
    const from = Math.floor(Math.random() * keys);
    const to = (from + 1 + Math.floor(Math.random() * (keys - 1))) % keys;
    return bank.transaction(async (tx) => {
      const [left, right] = await Promise.all([tx.get(account(from)), tx.get(account(to))]);
      await tx.put(account(from), left! - 1);
      await tx.put(account(to), right! + 1);
    });
  };
  const alone = (ms: number): Promise<number> => rateOf(transfer, (elapsedMs) => elapsedMs >= ms);
  await alone(WARM_UP_MS);
  const before = await alone(BASELINE_MS);

  let [accounts, total, exportMs] = [0, 0, 0];
  const exportAll = async (): Promise<void> => {
    const startMs = performance.now();
    try {
      await using snapshot = await bank.snapshot();
      for await (const { value } of snapshot.scan())
        [accounts, total] = [accounts + 1, total + value];
    } finally {
      exportMs = performance.now() - startMs;
    }
  };
  const [during] = await Promise.all([rateOf(transfer, () => exportMs > 0), exportAll()]);
  const after = await alone(BASELINE_MS);
  const isExact = accounts === keys && total === BALANCE * keys;
  const share = during / ((before + after) / 2);
  console.log(
    JSON.stringify({
      accounts,
      isExact,
      loadMs,
      exportMs,
      transfersPerSecond: { before, during, after },
      share,
    }),
  );
  process.exitCode = isExact ? 0 : 1;
});
