/** Probes of a single member: its keys, a Raft store with its transactions, its services and its files. */
import { mkdirSync } from 'node:fs';
import { type MemberHandle, openCluster } from '@ds/cluster';
import { probeCollections } from './collections.ts';
import { PATIENT, type Probes } from './observe.ts';
import { probeQueues, probeSagas } from './services.ts';

const DEFINITION = {
  topology: 'raft',
  indexes: { email: { fields: 'email', unique: true } },
} as const;

/** The options of a store's calls, which a shared helper also passes to a transaction. */
const STORE_OPTIONS: Readonly<Record<string, object>> = {
  'a signal': { signal: new AbortController().signal },
  'an aborted signal': { signal: AbortSignal.abort() },
  'a consistency': { consistency: 'linearizable' },
  'an ack': { ack: 'quorum' },
  'a condition': { if: 'absent' },
};

/** The calls that a store and a transaction share, each with its arguments before the options. */
const CALLS: Readonly<Record<string, readonly unknown[]>> = {
  get: ['key'],
  range: [{}],
  query: ['email', {}],
  put: ['key', 1],
  delete: ['key'],
};

function open(directory: string, name = 'shop'): Promise<MemberHandle> {
  return openCluster({ name, directory, onProblem: () => {} });
}

export async function probeCluster(probes: Probes): Promise<void> {
  const member = await open('cluster/member');
  await probeKeys(probes, member);
  await probeStore(probes, member);
  await probeCollections(probes, member);
  await probeQueues(probes, member);
  await probeSagas(probes, member);
  await member.close();
  await probes.call('get after close', () => member.get('key'));
  await probes.modes('a new directory', 'cluster/member');
  await probes.call('the directory of another cluster', () => open('cluster/member', 'bank'));

  mkdirSync('mounted/volume', { recursive: true });
  await (await open('mounted/volume')).close();
  await probes.modes('an existing directory', 'mounted/volume');
}

async function probeKeys(probes: Probes, member: MemberHandle): Promise<void> {
  await probes.options('put', ['ttlMs', 'signal'], (given) => member.put('key', 1, given));
  await probes.options('get', ['signal'], (given) => member.get('key', given));
  await probes.options('lock', ['signal'], (given) => member.lock('job', () => {}, given));
  await probes.call('put of an empty key', () => member.put('', 1));
  await probes.call('put of undefined', () => member.put('key', undefined as never));
  await probes.call('put of 2 MiB', () => member.put('key', 'x'.repeat(2 ** 21)));
  await probes.call('removal of the only member', () => member.remove(member.transport.self));
}

async function probeStore(probes: Probes, member: MemberHandle): Promise<void> {
  const store = await member.store('shop', DEFINITION, { encoding: 'json' });
  const invoke = (target: object, method: string, options: unknown): unknown =>
    Reflect.apply(Reflect.get(target, method), target, [...CALLS[method]!, options]);
  for (const method of Object.keys(CALLS)) {
    const callers = {
      store: (given: unknown) => invoke(store, method, given),
      tx: (given: unknown) => store.transaction((tx) => invoke(tx, method, given), PATIENT),
    };
    for (const [name, call] of Object.entries(callers)) {
      await probes.options(`${name}.${method}`, method === 'put' ? ['ttlMs'] : [], call);
      for (const [what, given] of Object.entries(STORE_OPTIONS)) {
        // A key with a short TTL must not make the outcome of a condition depend on time.
        await store.put('key', 0);
        await probes.call(`${name}.${method} with ${what}`, () => call(given));
      }
    }
  }
  await probes.values('store.query', ['eq', 'limit'], (given) => store.query('email', given));
  await store.put('ada', { email: 'ada@example.com' });
  const duplicate = { email: 'ada@example.com' };
  await probes.call('a duplicate', () => store.put('eve', duplicate));
  await probes.call('a duplicate in a transaction', () =>
    store.transaction((tx) => tx.put('eve', duplicate), PATIENT),
  );
  await probes.call('tx.get after the transaction', async () =>
    (await store.transaction((tx) => tx, PATIENT)).get('key'),
  );
  await probes.call('increment of an object', () => store.increment('ada'));
  await probes.call('an unknown index', () => store.query('city'));
  await probes.call('an unknown store', () => member.store('unknown'));
  await probes.call('another definition', () => member.store('shop', { topology: 'leaderless' }));
}
