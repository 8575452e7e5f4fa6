// A member of a three-process cluster, for runtimes.test.ts. It uses only what every runtime has.
// Each line of its input is a command, and each line of its output the answer.
import process from 'node:process';
import { createInterface } from 'node:readline';
import { openCluster } from '@ds/cluster';

const [self, members] = process.argv.slice(2);
const key = 'the key of the members, which is long enough';
const options = {
  name: 'runtimes',
  bootstrap: true,
  directory: `data/${self}`,
  self,
  key,
  members: JSON.parse(members),
};
const cluster = await openCluster(options);
const store = await cluster.store('numbers', { topology: 'raft' }, { encoding: 'json' });

/** Short and long values alternate, because their frames take different paths to the socket. */
const expected = (/** @type {number} */ number) => String(number).repeat(number % 2 ? 1 : 2_000);

/** An election on a busy machine may outlast a call's timeout. */
async function untilAvailable(call) {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!['KV_UNAVAILABLE', 'KV_UNCERTAIN'].includes(error.code)) throw error;
    }
  }
}

const COMMANDS = {
  put: (number) => store.put(`${number}`, expected(number)).then(() => true),
  get: async (number) => (await store.get(`${number}`))?.value === expected(number),
};

console.log('ready');
for await (const line of createInterface({ input: process.stdin })) {
  const [command, from, to] = JSON.parse(line);
  const numbers = Array.from({ length: to - from }, (_, index) => from + index);
  const run = (number) => untilAvailable(() => COMMANDS[command](number));
  console.log((await Promise.all(numbers.map(run))).filter(Boolean).length);
}
await cluster.close();
