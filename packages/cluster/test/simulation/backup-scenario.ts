/**
 * One seeded run of backups of a bank, under transfers, crashes, pauses and partitions. It checks,
 * for every backup that completes:
 *  1. The accounts equal the replay of exactly the receipts in the backup.
 *  2. It has the receipt of every transfer that was acknowledged before it began.
 * After the faults, a backup must complete and the store must accept transfers.
 */
import { chaos, seededRandom } from '@ds/sim';
import { backupStores } from '../../src/admin.ts';
import type { MemberHandle, StoreDefinition } from '../../src/index.ts';
import { collect, contentsOf } from '../backup/contents.ts';
import { MEMBERS } from '../simulated-member.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

export interface BackupRun {
  readonly backups: number;
  readonly transfers: number;
  readonly events: number;
}

const DEFINITIONS: readonly StoreDefinition[] = [
  { topology: 'raft', shards: 2 },
  { topology: 'single-leader', shards: 2 },
  { topology: 'chain', shards: 2 },
  { topology: 'single', shards: 3 },
];
const ACCOUNTS = 12;
const CHAOS_MS = 2_000;
const JSON_VALUES = { encoding: 'json' } as const;

export async function runBackup(seed: number): Promise<BackupRun> {
  await using cluster = new SimulatedCluster({ world: { seed } });
  const { world } = cluster;
  const random = seededRandom(seed, 'workload');
  const draw = (below: number): number => Math.floor(random() * below);
  const acknowledged: string[] = [];
  let [serial, backups] = [0, 0];
  let violation: Error | undefined;

  async function transfer(member: MemberHandle): Promise<void> {
    const from = draw(ACCOUNTS);
    const to = (from + 1 + draw(ACCOUNTS - 1)) % ACCOUNTS;
    const receipt = `receipt/${++serial}`;
    const bank = await member.store('bank', undefined, JSON_VALUES);
    await bank.transaction(async (tx) => {
      const [left, right] = await Promise.all([tx.get(`account/${from}`), tx.get(`account/${to}`)]);
      await tx.put(`account/${from}`, Number(left ?? 0) - 1);
      await tx.put(`account/${to}`, Number(right ?? 0) + 1);
      await tx.put(receipt, [from, to]);
    });
    acknowledged.push(receipt);
  }

  async function backUp(member: MemberHandle): Promise<void> {
    const expected = [...acknowledged];
    const { bank = {} } = await contentsOf(
      await collect(backupStores(member, { stores: ['bank'] })),
    );
    backups += 1;
    const missing = expected.find((receipt) => !(receipt in bank));
    if (missing) violation ??= world.violated('acknowledged writes', `${missing} is missing`);
    const balances = new Array<number>(ACCOUNTS).fill(0);
    for (const [key, value] of Object.entries(bank)) {
      if (key.startsWith('account/')) continue;
      const [from, to] = JSON.parse(value) as [number, number];
      balances[from]! -= 1;
      balances[to]! += 1;
    }
    const held = balances.map((_, account) => Number(bank[`account/${account}`] ?? 0));
    if (held.join() === balances.join()) return;
    violation ??= world.violated('whole transactions', `accounts ${held}, receipts ${balances}`);
  }

  let isLoaded = true;
  /** Calls on a crashed member never settle, so they are started by time and not in a loop. */
  const repeat = (everyMs: number, call: (member: MemberHandle) => Promise<void>): void => {
    const node = world.node<MemberHandle>(MEMBERS[draw(MEMBERS.length)]!);
    if (!isLoaded) return;
    // Under faults a call may fail. Those after the faults must not.
    if (node.state === 'running') void Promise.allSettled([call(node.handle)]);
    world.after(everyMs * (0.5 + random()), () => repeat(everyMs, call));
  };

  const definition = DEFINITIONS[seed % DEFINITIONS.length]!;
  await cluster.run((await cluster.member('a')).store('bank', definition));
  await cluster.run(transfer(await cluster.member('a')));
  repeat(70, transfer);
  repeat(250, backUp);
  const pace = { crashEveryMs: 3_000, pauseEveryMs: 3_000, partitionEveryMs: 4_000 };
  const lengths = { downMs: 500, pauseMs: 4_000, partitionMs: 500 };
  chaos(world, { ...pace, ...lengths, nodes: [...MEMBERS], durationMs: CHAOS_MS });
  await world.runFor(CHAOS_MS);
  isLoaded = false;
  await world.runFor(5_000);
  if (violation) throw violation;
  await cluster.run(transfer(await cluster.member('b')));
  await cluster.run(backUp(await cluster.member('c')));
  if (violation) throw violation;
  return { backups, transfers: acknowledged.length, events: world.counts().events };
}
