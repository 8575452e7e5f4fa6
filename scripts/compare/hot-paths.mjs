// Microbenchmarks of the packages' hot paths. Prints CPU microseconds per operation as JSON.
//
// compare.mjs bundles this file against an older commit and against the work tree, so it may use
// only APIs that both have. Everything runs in memory.
import { Text } from '@ds/crdt';
import { openMemoryCluster } from '@ds/raft/memory';
import { MemoryFileSystem } from '@ds/storage/memory';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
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

await measure('crdt text insert', 1_000, () => {
  const text = new Text({ replica: 1 });
  for (let i = 0; i < 1_000; i += 1) text.insert((i * 31) % (i + 1), 'x');
});

console.log(JSON.stringify(figures));
process.exit();
