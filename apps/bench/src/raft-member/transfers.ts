/** Transfers between 1,000 accounts of a plain object, with the rule given as `form`. */
import { openMemoryGroup } from '@ds/raft/memory';
import { ownVersion, runContender } from '../contender.ts';
import { perSecond } from '../timing.ts';

const ACCOUNTS = 1_000;

type Transfer = readonly [from: string, to: string];

function transfer(
  { balances }: { balances: Record<string, number> },
  [from, to]: Transfer,
): number {
  balances[to]! += 1;
  balances[from]! -= 1;
  return balances[from]!;
}

export async function measureTransfers(form: 'execute' | 'apply'): Promise<void> {
  const names = Array.from({ length: ACCOUNTS }, (_, at) => `account-${at}`);
  const initial = { balances: Object.fromEntries(names.map((name) => [name, 1_000])) };
  const group =
    form === 'execute'
      ? await openMemoryGroup({ initial, execute: transfer })
      : await openMemoryGroup({ initial, apply: transfer });
  const leader = await group.leader();
  let count = 0;
  const cpu = (inFlight: number) => async (durationMs: number) => {
    const [before, startedAt] = [count, process.cpuUsage()];
    await perSecond(inFlight, durationMs, () => {
      count += 1;
      return leader.propose([names[count % ACCOUNTS]!, names[(7 * count + 1) % ACCOUNTS]!]);
    });
    const { user, system } = process.cpuUsage(startedAt);
    return (user + system) / (count - before);
  };
  await runContender(
    {
      name: form,
      version: ownVersion('@ds/raft'),
      configuration: 'three members, one thread, memory network and disks',
    },
    { '1 in flight': cpu(1), '256 in flight': cpu(256) },
    { warmUpMs: 1_000, durationMs: 1_500 },
  );
  await group.close();
}
