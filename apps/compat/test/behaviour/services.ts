/** Probes of a member's queues and sagas, called directly and in transactions. */
import type { MemberHandle } from '@ds/cluster';
import { openQueue, openSagas } from '@ds/cluster/services';
import { saga } from '@ds/saga';
import { PATIENT, type Probes } from './observe.ts';

const JOB_OPTIONS = ['delayMs', 'priority', 'key', 'deduplicationId', 'maxAttempts'];

function openShop(member: MemberHandle) {
  return member.store('services', { topology: 'raft' }, { encoding: 'json' });
}

export async function probeQueues(probes: Probes, member: MemberHandle): Promise<void> {
  const shop = await openShop(member);
  const idle = await openQueue(member, 'idle');
  await probes.options('queue.add', [...JOB_OPTIONS, 'transaction'], (given) => idle.add(1, given));
  await probes.values('queue.add in a transaction', JOB_OPTIONS, (given: object) =>
    shop.transaction((transaction) => idle.add(1, { ...given, transaction }), PATIENT),
  );
  await probes.values('queue.list', ['limit', 'cursor'], (given: object) =>
    idle.list({ state: 'waiting', ...given }),
  );
  await probes.call('queue.add of a bigint', () => idle.add(1n));
  await probes.call('queue.addMany of no job', () => idle.addMany([]));
  await probes.result('queue.get of an unknown id', () => idle.get('unknown'));
  await probes.result('queue.cancel of an unknown id', () => idle.cancel('unknown'));
  await probes.result('queue.add of a duplicate', async () => {
    const add = () => idle.add(1, { deduplicationId: 'twice' });
    return new Set([await add(), await add()]).size;
  });
  await probes.call('a transaction that catches an invalid job', () =>
    shop.transaction((transaction) => Promise.allSettled([idle.add(1n, { transaction })]), PATIENT),
  );
  await probes.call('queue.add after its transaction', async () =>
    idle.add(1, { transaction: await shop.transaction((tx) => tx, PATIENT) }),
  );

  await probes.result(
    'the jobs after one that adds a successor with its deduplicationId',
    async () => {
      const queue = await openQueue<string>(member, 'successors');
      // One key keeps the jobs in order, so that the last one shows that the others have run.
      const [ordered, once] = [{ key: 'k' }, { key: 'k', deduplicationId: 'once' }];
      await queue.add('first', once);
      const delivered = new Set<string>();
      await new Promise<void>((resolve) => {
        queue.work(async ({ data }, { complete }) => {
          delivered.add(data);
          if (data === 'last') resolve();
          if (data !== 'first') return;
          await shop.transaction(async (transaction) => {
            await complete({ transaction });
            await queue.add('successor', { ...once, transaction });
            await queue.add('last', { ...ordered, transaction });
          }, PATIENT);
        });
      });
      return [...delivered];
    },
  );
}

export async function probeSagas(probes: Probes, member: MemberHandle): Promise<void> {
  const shop = await openShop(member);
  const review = saga<string>('review').signal('verdict');
  const sagas = await openSagas(member, [review]);
  let count = 0;
  const nextId = (): string => `review-${++count}`;
  const started = async (id = nextId()) => ({ id, run: await sagas.start(review, id, 'draft') });

  await probes.options('sagas.start', ['reuseId', 'transaction'], (given) =>
    sagas.start(review, nextId(), 'draft', given),
  );
  await probes.options('sagas.signal', ['transaction'], async (given) =>
    sagas.signal((await started()).id, 'verdict', 1, given),
  );
  await probes.call('sagas.start with an empty id', () => started(''));
  await probes.call('sagas.signal of an unknown id', () => sagas.signal('unknown', 'verdict'));
  await probes.call('sagas.result of an unknown id', () => sagas.result('unknown'));
  await probes.call('sagas.startByName of an unknown saga', () => sagas.startByName('x', nextId()));

  const { id, run } = await started();
  await probes.call('a repeated sagas.start', () => started(id));
  await probes.call('sagas.start of a taken id', () => sagas.start(review, id, 'other'));
  await probes.call('sagas.signal of an unknown name', () => sagas.signal(id, 'unknown'));
  await probes.result('a saga that a transaction signals', async () => {
    await shop.transaction(
      (transaction) => sagas.signal(id, 'verdict', 1, { transaction }),
      PATIENT,
    );
    return run.result();
  });
  await probes.call('a repeated sagas.signal', () => sagas.signal(id, 'verdict', 1));
  await probes.call('sagas.signal of an ended saga', () => sagas.signal(id, 'verdict', 2));
  await probes.result('a saga that a transaction starts and signals', async () => {
    const signal = { input: 'draft', name: 'verdict', payload: 3 };
    const requested = await shop.transaction(
      (transaction) => sagas.signalWithStart(review, nextId(), { ...signal, transaction }),
      PATIENT,
    );
    return requested.result();
  });
  await probes.result('a saga under a reused id', async () => {
    const next = await sagas.start(review, id, 'again', { reuseId: true });
    await sagas.signal(id, 'verdict', 4);
    return next.result();
  });
  await probes.call('a transaction that catches an invalid start', () =>
    shop.transaction(
      (transaction) => Promise.allSettled([sagas.start(review, '', 'draft', { transaction })]),
      PATIENT,
    ),
  );
}
