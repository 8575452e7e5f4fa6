/** Sums all accounts of a bank from a snapshot, while 64 callers move money between them. */
import { withMembers } from './members.ts';
import { rateOf, setting } from './workload.ts';

const BALANCE = 100;
const BATCH = 1_000;
const keys = setting('keys');
const account = (number: number): string => `account/${number}`;

await withMembers(setting('members'), async (cluster) => {
  const bank = await cluster.store<number>(
    'bank',
    { topology: 'raft', shards: 4 },
    { encoding: 'json' },
  );
  for (let first = 0; first < keys; first += BATCH) {
    const length = Math.min(BATCH, keys - first);
    await bank.batch(
      Array.from({ length }, (_, at) => ({
        type: 'put',
        key: account(first + at),
        value: BALANCE,
      })),
    );
  }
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
  await alone(4_000);
  const before = await alone(3_000);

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
  const after = await alone(3_000);
  const isExact = accounts === keys && total === BALANCE * keys;
  const share = during / ((before + after) / 2);
  console.log(
    JSON.stringify({
      accounts,
      isExact,
      exportMs,
      transfersPerSecond: { before, during, after },
      share,
    }),
  );
  process.exitCode = isExact ? 0 : 1;
});
