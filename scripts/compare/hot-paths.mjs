// Microbenchmarks of the packages' hot paths. Prints CPU microseconds per operation as JSON.
//
// compare.mjs bundles this file against an older commit and against the work tree, so it may use
// only APIs that both have. A package that a commit lacks is an empty module there, and its paths
// are skipped. Everything runs in memory, without a diagnostics subscriber.
import { Cache } from '@ds/cache';
import { systemClock } from '@ds/clock';
import { Text } from '@ds/crdt';
import * as kvPackage from '@ds/kv';
import { openMemoryCluster } from '@ds/raft/memory';
import { RateLimiter } from '@ds/ratelimit';
import { openSagas, saga } from '@ds/saga';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { Requests } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';

const KEYS = 20_000;
const LEAST_US = 250_000;

const encoder = new TextEncoder();
const keys = Array.from({ length: KEYS }, (_, i) =>
  encoder.encode(`user:${String((i * 7_919) % KEYS).padStart(10, '0')}`),
);
const value = new Uint8Array(100).fill(7);
const figures = {};

/** Runs `work`, which does `operations` in each call: first to warm up, then to measure. */
async function measure(name, operations, work) {
  const during = async () => {
    const before = process.cpuUsage();
    let [done, usedUs] = [0, 0];
    // CPU time is insensitive to other load on the machine.
    while (usedUs < LEAST_US) {
      await work();
      done += operations;
      const { user, system } = process.cpuUsage(before);
      usedUs = user + system;
    }
    return usedUs / done;
  };
  await during();
  figures[name] = await during();
}

for (const [name, open] of Object.entries({ lsm: openLsmStore, btree: openBtreeStore })) {
  const store = await open({ directory: name, fileSystem: new MemoryFileSystem() });
  let at = 0;
  const next = () => keys[(at = (at + 1) % KEYS)];
  await measure(`${name} put`, 1_000, async () => {
    for (let i = 0; i < 1_000; i += 1) await store.write([{ type: 'put', key: next(), value }]);
  });
  await measure(`${name} get`, 1_000, () => {
    for (let i = 0; i < 1_000; i += 1) store.get(next());
  });
  await measure(`${name} scan`, KEYS, () => {
    let bytes = 0;
    for (const entry of store.range()) bytes += entry.value.length;
    return bytes;
  });
  await store.close();
}

const cluster = await openMemoryCluster({ apply: (_transaction, command) => command });
const leader = await cluster.leader();
// Warm-up: before JIT compilation, a commit costs up to twenty times as much.
for (let i = 0; i < 5_000; i += 1) await leader.propose(value);
await measure('raft commit, one at a time', 100, async () => {
  for (let i = 0; i < 100; i += 1) await leader.propose(value);
});
await measure('raft commit, 256 at a time', 256, () =>
  Promise.all(Array.from({ length: 256 }, () => leader.propose(value))),
);

const network = new MemoryNetwork();
const [from, to] = [network.join('from'), network.join('to')].map((transport) =>
  transport.channel('chat', (plain) => plain),
);
let arrived = 0;
to.onMessage(() => {
  arrived += 1;
});
await measure('transport send', 100, async () => {
  const all = arrived + 100;
  for (let i = 0; i < 100; i += 1) from.send('to', { id: i, text: 'hello', data: value });
  while (arrived < all) await new Promise(setImmediate);
});

const [caller, callee] = ['caller', 'callee'].map((self) => {
  const decoders = { decodeRequest: (plain) => plain, decodeResponse: (plain) => plain };
  const transport = network.join(self);
  return new Requests({ transport, clock: systemClock, name: 'echo', ...decoders });
});
callee.serve((_from, request) => request);
await measure('rpc request, 256 at a time', 256, () =>
  Promise.all(
    Array.from({ length: 256 }, () => caller.request('callee', value, { timeoutMs: 60_000 })),
  ),
);

const names = Array.from({ length: 1_000 }, (_, i) => `user:${i}`);

if (kvPackage.openKv) {
  const kv = await kvPackage.openKv({ store: new MemoryStore() });
  await measure('kv put', names.length, async () => {
    for (const name of names) await kv.put(name, value);
  });
  await measure('kv get', names.length, async () => {
    for (const name of names) await kv.get(name);
  });
  await kv.close();
}

const cache = new Cache({ maxEntries: 10_000 });
const load = async () => value;
for (const name of names) cache.set(name, value);
await measure('cache hit, get', names.length, () => {
  for (const name of names) cache.get(name);
});
await measure('cache hit, fetch', names.length, async () => {
  for (const name of names) await cache.fetch(name, load);
});
await measure('cache load', names.length, async () => {
  cache.clear();
  for (const name of names) await cache.fetch(name, load);
});

for (const [outcome, limit] of Object.entries({ allowed: 1e9, denied: 1 })) {
  const limiter = new RateLimiter({ limit, per: 'minute' });
  await measure(`rate limit, ${outcome}`, names.length, () => {
    for (const name of names) limiter.decide(name);
  });
}

const step = { run: () => 'done', compensate: null };
const order = saga('order').step('stock', step).step('payment', step).step('parcel', step);
const runSagas = async () => {
  // A new store each time, so that the cost does not depend on how many sagas have run.
  const sagas = await openSagas({ store: new MemoryStore(), sagas: [order] });
  const finish = async (id) => (await sagas.start(order, id)).result();
  await Promise.all(names.slice(0, 100).map(finish));
  await sagas.close();
};
// The usual warm-up is too short to compile this much code.
for (let i = 0; i < 20; i += 1) await runSagas();
await measure('saga step', 3 * 100, runSagas);

await measure('crdt text insert', 1_000, () => {
  const text = new Text({ replica: 1 });
  for (let i = 0; i < 1_000; i += 1) text.insert((i * 31) % (i + 1), 'x');
});

console.log(JSON.stringify(figures));
process.exit();
