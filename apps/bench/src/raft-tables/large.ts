/** A new index on many records, and a tenth as many expiries at one instant, while four callers go on. */
import { setTimeout } from 'node:timers/promises';
import { type Group, inBatches, startGroup, userOf } from './group.ts';

const CALLERS = 4;
/** A build whose memory grew with the records would end its member. */
const HEAP_LIMIT = '--max-old-space-size=128';
/** The time in which the holds are written, for each of them. */
const HOLD_MS = 0.08;

export async function measureLarge(folder: string, records: number): Promise<object> {
  const group = await startGroup(folder, 'no index', [HEAP_LIMIT]);
  const { client } = group;
  try {
    await inBatches(records, (ids) => client.propose(['save', ids.map((id) => userOf(id))]));
    await group.deploy('index by city');
    // The election is over, and the build has just begun.
    await client.propose(['save', [userOf(0)]]);
    const build = await underLoad(group, records, () => client.query(['byCity', 0]));

    const holds = Math.ceil(records / 10);
    const until = Date.now() + holds * HOLD_MS;
    await inBatches(holds, (ids) => client.propose(['hold', ids.map((id) => ({ id, until }))]));
    const expiredEarly = await client.query(['expired']);
    await setTimeout(Math.max(0, until - Date.now()));
    const expiry = await underLoad(group, records, async () => {
      while ((await client.query(['expired'])) < holds) await setTimeout(50);
    });
    return {
      [`index on ${records.toLocaleString('en')} records`]: build,
      [`${(holds - expiredEarly).toLocaleString('en')} expiries with a handler`]: expiry,
    };
  } finally {
    await group.close();
  }
}

/** The callers update and read records in turn, until `work` has ended. */
async function underLoad(
  { client, servers }: Group,
  records: number,
  work: () => Promise<unknown>,
): Promise<Record<string, number | string>> {
  const { pid: leader } = await client.propose(['longestStall']);
  const latencies: number[] = [];
  let residentBytes = 0;
  let count = 0;
  let tookMs: number | undefined;

  const startMs = performance.now();
  const working = work().finally(() => (tookMs = performance.now() - startMs));
  const callers = Array.from({ length: CALLERS }, async () => {
    while (tookMs === undefined) {
      const id = (count++ * 7_919) % records;
      const sentMs = performance.now();
      if (count % 2 === 0) await client.propose(['save', [userOf(id, count)]]);
      else await client.query(['byKey', id]);
      latencies.push(performance.now() - sentMs);
      if (count % 100 === 0) residentBytes = Math.max(residentBytes, ...servers.residentBytes());
    }
  });
  await Promise.all([working, ...callers]);

  const { pid, longestMs } = await client.propose(['longestStall']);
  latencies.sort((one, other) => one - other);
  return {
    seconds: tookMs! / 1_000,
    'other calls, p99, ms': latencies[Math.floor(0.99 * latencies.length)]!,
    'other calls, longest, ms': latencies.at(-1)!,
    "longest stall of the leader's event loop, ms":
      pid === leader ? longestMs : 'the leader has changed',
    'largest resident set of a member, MB': residentBytes / 1e6,
  };
}
