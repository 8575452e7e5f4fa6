/** The workload of both contenders: 64 closed-loop callers, with one record or page in each call. */
import { runContender } from '../contender.ts';
import { perSecond } from '../timing.ts';
import { inBatches, startGroup, TEAMS, userOf } from './group.ts';
import type { Variant } from './rules.ts';

export const CALLS = ['insert', 'update', 'by key', 'by unique index', '20 by index'] as const;

const CALLERS = 64;
const USERS = 20_000;

export async function measure(folder: string, variant: Variant): Promise<void> {
  const { client, close } = await startGroup(folder, variant);
  let count = USERS;
  const anyId = (): number => (count++ * 7_919) % USERS;
  const rate = (call: () => Promise<unknown>) => (ms: number) => perSecond(CALLERS, ms, call);
  const measurements: Record<(typeof CALLS)[number], (ms: number) => Promise<number>> = {
    insert: rate(() => client.propose(['save', [userOf(count++)]])),
    update: rate(() => client.propose(['save', [userOf(anyId(), count)]])),
    'by key': rate(() => client.query(['byKey', anyId()])),
    'by unique index': rate(() => client.query(['byEmail', userOf(anyId()).email])),
    '20 by index': rate(() => client.query(['page', anyId() % TEAMS])),
  };

  try {
    await inBatches(USERS, (ids) => client.propose(['save', ids.map((id) => userOf(id))]));
    // A single call takes other paths than a batch, which the JIT has yet to compile.
    await measurements.update(1_500);
    const configuration = '3 processes, LSM stores, connectRaftGroup without TLS, fsync on';
    await runContender({ name: variant, version: 'workspace', configuration }, measurements);
  } finally {
    await close();
  }
}
