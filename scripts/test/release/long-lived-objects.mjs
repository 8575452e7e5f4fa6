// Objects with periodic work. Each function opens some, and returns a use of them that ends only if
// their timers run. The hosts of runtimes.test.ts drop all pending timers between the two.
import { openBroker } from '@ds/broker';
import { Text } from '@ds/crdt';
import { replicate } from '@ds/crdt/sync';
import { openGossip } from '@ds/gossip';
import { openJournal } from '@ds/journal';
import { openPaxos } from '@ds/paxos';
import { openMemoryCluster } from '@ds/raft/memory';
import { openSagas, saga } from '@ds/saga';
import { MemoryStore } from '@ds/storage/memory';
import { openJob, Pipeline } from '@ds/streams';
import { MemoryNetwork } from '@ds/transport/memory';

const HUNG_AFTER_MS = 60_000;

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
async function until(isMet) {
  while (!(await isMet())) await sleep(20);
}

/** A stall of the machine may cause an election or a timeout. */
function eventually(call) {
  return until(async () => (await Promise.allSettled([call()]))[0].status === 'fulfilled');
}

/** Resolves with the name and the cause if a use fails or hangs. */
export async function problemOf(name, use) {
  let timer;
  const hung = new Promise((resolve) => (timer = setTimeout(resolve, HUNG_AFTER_MS, 'it hangs')));
  const problem = await Promise.race([use().then(() => undefined, String), hung]);
  clearTimeout(timer);
  return problem === undefined ? [] : [`${name}: ${problem}`];
}

export const OBJECTS = {
  async 'a Raft cluster that loses its leader'() {
    const cluster = await openMemoryCluster({ apply: (_store, command) => command });
    const propose = async () => (await cluster.leader()).propose(Uint8Array.of(1));
    const old = await cluster.leader();
    return async () => {
      await eventually(propose);
      await old.close();
      await eventually(propose);
    };
  },
  async 'a saga that sleeps'() {
    const nap = saga('nap').sleep('pause', 400);
    const sagas = await openSagas({ store: new MemoryStore(), sagas: [nap] });
    await sagas.start(nap, 'first');
    return async () => {
      await (await sagas.start(nap, 'second')).result();
      await (await sagas.start(nap, 'first')).result();
    };
  },
  async 'a queue with delayed jobs'() {
    const broker = await openBroker({ journal: await openJournal({ store: new MemoryStore() }) });
    const queue = await broker.queue('jobs');
    const done = [];
    queue.work(({ data }) => void done.push(data));
    await queue.add('first', { delayMs: 400 });
    return async () => {
      await queue.add('second', { delayMs: 400 });
      await until(() => done.length === 2);
    };
  },
  async 'a gossip node with news'() {
    const network = new MemoryNetwork();
    const open = (id) => openGossip({ cluster: 'c', seeds: ['a'], transport: network.join(id) });
    const [a, b] = [await open('a'), await open('b')];
    await until(() => a.members().length === 2);
    return async () => {
      a.setMetadata({ role: 'api' });
      await until(() => b.members().some(({ metadata }) => metadata.role === 'api'));
    };
  },
  async 'a document whose update was lost'() {
    const network = new MemoryNetwork();
    const [alice, bob] = [1, 2].map((replica) => new Text({ replica }));
    const [a, b] = [network.join('a'), network.join('b')];
    let isLossy = false;
    const lossy = {
      peers: () => a.peers(),
      onPeer: (listener) => a.onPeer(listener),
      channel(...args) {
        const channel = a.channel(...args);
        const send = channel.send.bind(channel);
        channel.send = (...message) => (isLossy ? 'queued' : send(...message));
        return channel;
      },
    };
    replicate(alice, lossy, { exchangeMs: 200 });
    replicate(bob, b, { exchangeMs: 200 });
    await sleep(50);
    return async () => {
      isLossy = true;
      alice.insert(0, 'hello');
      await sleep(100);
      isLossy = false;
      await until(() => bob.toString() === 'hello');
    };
  },
  async 'a Paxos group'() {
    const network = new MemoryNetwork();
    const members = ['a', 'b', 'c'];
    const open = (id) =>
      openPaxos({
        transport: network.join(id),
        store: new MemoryStore(),
        members,
        bootstrap: true,
      });
    const group = await Promise.all(members.map(open));
    const proposeAll = () => Promise.all(group.map((paxos, at) => paxos.propose('order', `${at}`)));
    return () => eventually(proposeAll);
  },
  async 'a stream job'() {
    const journal = await openJournal({ store: new MemoryStore() });
    const broker = await openBroker({ journal });
    const [clicks, views] = [await broker.topic('clicks'), await broker.topic('views')];
    const pipeline = new Pipeline();
    pipeline.stream('clicks').keyBy(String).count().to('views');
    const topics = { sources: { clicks }, sinks: { views } };
    const job = await openJob({ name: 'count', pipeline, journal, ...topics });
    await clicks.publish([{ value: 'a' }]);
    await job.caughtUp();
    return async () => {
      await clicks.publish([{ value: 'a' }]);
      await job.caughtUp();
    };
  },
};
