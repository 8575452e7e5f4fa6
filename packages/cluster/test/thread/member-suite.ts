/**
 * Calls whose outcomes must be the same on a member with a thread and on one without. Each leaves out
 * what depends on timing, such as versions and dates.
 */
import { backupStores, tokensOf, verifyBackup } from '../../src/admin.ts';
import type { MemberHandle } from '../../src/index.ts';
import { openCache, openQueue, openRateLimiter, openTopic } from '../../src/services.ts';

type Call = (member: MemberHandle) => unknown;

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const aborted = { signal: AbortSignal.abort('enough') };
const unknown = { unknown: 1 } as never;
const notes = (member: MemberHandle) =>
  member.store('notes', { topology: 'raft', changes: true }, { encoding: 'json' });

export async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

async function first<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of items) return item;
  return undefined;
}

/** In order: a call may depend on earlier ones. */
const WORK: Readonly<Record<string, Call>> = {
  'keys round-trip': async (member) => {
    await member.batch([
      { type: 'put', key: 'k/json', value: { list: [1, null] } },
      { type: 'put', key: 'k/bytes', value: bytes('raw') },
    ]);
    return (await member.entries('k/')).map(({ key, value }) => [key, value]);
  },
  'a conflict': (member) => member.put('k/json', 1, { if: 'absent' }),
  'a value that is too large': (member) => member.put('large', 'x'.repeat(1_000_000)),
  'a watch': async (member) => (await first(member.watch('k/b')))?.value,
  'a lock': (member) =>
    member.lock('job', async () => (await member.lockHolder('job'))?.owner === member.self),
  'a former holder': async (member) =>
    member.put('k/json', 1, { fence: await member.lock('job', (held) => held) }).catch(codeOf),
  kv: async ({ kv }) => {
    await kv.put(bytes('key'), bytes('value'));
    // The tunnel's header takes a little of each message.
    return [(await kv.get(bytes('key')))?.value, { ...kv.guarantees, maxBatchBytes: 0 }];
  },
  'a conflict in the journal': ({ journal }) =>
    journal.append([{ stream: 'log', expectedVersion: 7, records: [{ type: 'entry' }] }]),
  'a transaction': async (member) => {
    const store = await notes(member);
    await store.transaction((tx) => tx.put('ada', { age: 36 }));
    return [(await store.get('ada'))?.value, store.definition, store.guarantees];
  },
  'a layered store': async (member) => {
    const store = await member.store('chain', { topology: 'chain' }, { encoding: 'text' });
    await store.transaction((tx) => tx.put('key', 'text'));
    return [(await store.get('key'))?.value, store.guarantees];
  },
  'a missing store': (member) => member.store('absent'),
  'another definition': (member) => member.store('notes', { topology: 'single' }),
  'an unknown merge': (member) =>
    member.store('carts', { topology: 'multi-leader', conflicts: { merge: 'absent' } }),
  'an alteration': async (member) => {
    await member.stores.alter('notes', { indexes: { age: { fields: 'age' } } });
    const { entries } = await (await notes(member)).query('age');
    return [entries.length, await member.stores.checkIndexes('notes')];
  },
  'a dropped store': async (member) => {
    const store = await member.store('chain');
    await member.stores.drop('chain');
    return store.get('key').catch(codeOf);
  },
  'the list of stores': async ({ stores }) => [
    (await stores.list()).map(({ name, definition }) => [name, definition]),
    stores.localStatus().map(({ store }) => store),
  ],
  'an operation on a missing store': ({ stores }) => stores.repair('absent'),
  'lost writes of a missing store': ({ stores }) => collect(stores.lostWrites('absent')),
  objects: async (member) => {
    const files = await member.objects('files');
    await files.put('file', ['two ', bytes('pieces')]);
    const listed = await files.list();
    return [
      await (await files.get('file'))?.text(),
      await files.get('absent'),
      Object.keys(listed),
    ];
  },
  'a body that is read twice': async (member) => {
    const file = await (await member.objects('files')).get('file');
    await file!.bytes();
    return file!.bytes();
  },
  'a queue': async (member) => {
    const queue = await openQueue(member, 'jobs');
    await queue.add('job');
    return new Promise((resolve) => queue.work(({ data }) => resolve(data)));
  },
  'a topic': async (member) => (await openTopic(member, 'events')).publish({ value: 1 }),
  'a cache': async (member) => {
    const cache = await openCache(member, 'cache', { maxEntries: 10, ttlMs: 60_000 });
    await cache.set('key', 1);
    return cache.get('key');
  },
  'a rate limiter': async (member) => {
    const limiter = await openRateLimiter(member, 'limit', { limit: 1, per: 'day' });
    return [(await limiter.decide('key')).allowed, (await limiter.decide('key')).allowed];
  },
  'a backup': async (member) => {
    const { stores } = await verifyBackup(await collect(backupStores(member)));
    return stores.map(({ name, records }) => [name, records]);
  },
  'a token': async (member) => {
    await tokensOf(member).create('billing', ['read:queue:jobs']);
    return (await tokensOf(member).list()).map(({ name, grants }) => [name, grants]);
  },
  'a missing token': (member) => tokensOf(member).revoke('absent'),
  status: (member) => [Object.keys(member.status()), member.members().nodes, member.transport.self],
  'removing the last member': (member) => member.remove(member.self),
};

/** Each is also made with an unknown option, with an aborted signal, and after `close`. */
const WITH_OPTIONS: Readonly<Record<string, (member: MemberHandle, options: never) => unknown>> = {
  get: (member, options) => member.get('key', options),
  put: (member, options) => member.put('key', 1, options),
  lock: (member, options) => member.lock('job', () => 1, options),
  watch: (member, options) => first(member.watch('', options)),
  'kv.get': ({ kv }, options) => kv.get(bytes('key'), options),
  'journal.read': ({ journal }, options) => first(journal.read(options)),
  store: (member, options) => member.store('notes', undefined, options),
  objects: (member, options) => member.objects('files', options),
  add: (member, options) => member.add('b', options),
  remove: (member, options) => member.remove('b', options),
  backup: (member, options) => first(member.backup(options)),
  backupStores: (member, options) => first(backupStores(member, options)),
  'stores.list': ({ stores }, options) => stores.list(options),
  'stores.alter': ({ stores }, options) => stores.alter('notes', { shards: 2 }, options),
  'stores.lostWrites': ({ stores }, options) => first(stores.lostWrites('notes', options)),
  'tokens.list': (member, options) => tokensOf(member).list(options),
};

const MISTAKES: Readonly<Record<string, Call>> = {
  'a function as a name': ({ stores }) => stores.drop((() => {}) as never).catch(kindOf),
  'a function in a definition': ({ stores }) =>
    stores.alter('notes', { shards: () => 2 } as never).catch(kindOf),
  'a function as an option': ({ stores }) =>
    stores.list({ filter: () => true } as never).catch(kindOf),
  'an onProgress that is not supported': ({ stores }) => stores.list({ onProgress() {} } as never),
  'null as the options': ({ stores }) => stores.list(null as never),
  'a signal as the options': ({ stores }) => stores.list(aborted.signal as never),
  'a string as the signal': (member) => member.add('b', { signal: 'stop' as never }),
  'a number as a body': async (member) => (await member.objects('files')).put('file', 7 as never),
  'a number as a piece': async (member) => (await member.objects('files')).put('f', [7] as never),
  'a number as a store of lost writes': ({ stores }) => stores.clearLostWrites(7 as never),
};

/** A function cannot reach the member's thread, so the message is another. */
function kindOf(error: Error): string {
  return error.name;
}

function codeOf(error: unknown): unknown {
  return Object(error).code;
}

/** Runs every call on a new single member, closes it, and returns the outcomes by name. */
export async function outcomesOn(member: MemberHandle): Promise<Record<string, unknown>> {
  const outcomes: Record<string, unknown> = {};
  const run = async (name: string, call: Call): Promise<void> => {
    try {
      outcomes[name] = { value: await call(member) };
    } catch (error) {
      const { name: kind, code, message = error } = Object(error);
      outcomes[name] = { kind, code, message };
    }
  };
  const runAll = async (circumstance: string, options: unknown): Promise<void> => {
    for (const [name, call] of Object.entries(WITH_OPTIONS))
      await run(`${name} ${circumstance}`, () => call(member, options as never));
  };
  for (const [name, call] of Object.entries({ ...WORK, ...MISTAKES })) await run(name, call);
  await runAll('with an unknown option', unknown);
  await runAll('with an aborted signal', aborted);
  const [store, files] = [await notes(member), await member.objects('files')];
  await member.close();
  await runAll('after close', {});
  await run('a store after close', () => store.get('ada'));
  await run('an object store after close', () => files.head('file'));
  await run('the state after close', () => {
    const { isHealthy, leases, raft } = member.status();
    return [isHealthy, leases, raft.state, member.ring(), member.stores.localStatus()];
  });
  return outcomes;
}
