/** A process with a member on a worker thread. It blocks its event loop when its parent asks. */
import { openCluster } from '../../src/index.ts';

export type Request = 'status' | 'block';

const BLOCK_MS = 3_000;

const cluster = await openCluster({ ...JSON.parse(process.argv[2]!), onProblem: () => {} });
await cluster.store('notes', { topology: 'raft' });

async function block(): Promise<string> {
  const outcome = cluster.lock(`of ${cluster.self}`, async (held) => {
    await new Promise((resolve) => process.send!('blocked', undefined, {}, resolve));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BLOCK_MS);
    process.send!('resumed');
    await cluster.put(cluster.self, 'written under the lock', { fence: held });
    return 'kept';
  });
  return outcome.catch((error) => error.code);
}

process.on('message', async (request: Request) => {
  const { leader, raft } = cluster.status();
  process.send!(request === 'block' ? { lock: await block() } : { leader, term: raft.term });
});
process.on('disconnect', () => process.exit());
process.send!({});
