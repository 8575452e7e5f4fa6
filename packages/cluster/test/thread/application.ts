/** A process with a member. It blocks its event loop, or writes, when its parent asks. */
import { openCluster } from '../../src/index.ts';

export type Request =
  | [kind: 'status']
  /** Answers `'blocked'`, then `'resumed'`, and then what became of the lock that it held. */
  | [kind: 'block', how: 'sleeping' | 'computing']
  | [kind: 'lead']
  /** Answers with the puts per second. */
  | [kind: 'put', writers: number, durationMs: number];

const BLOCK_MS = 3_000;
const VALUE = new Uint8Array(100);

const cluster = await openCluster({
  ...JSON.parse(process.argv[2]!),
  bootstrap: true,
  onProblem: () => {},
});
const notes = await cluster.store('notes', { topology: 'raft' });

async function block(how: 'sleeping' | 'computing'): Promise<string> {
  const outcome = cluster.lock(`of ${cluster.self}`, async (held) => {
    await new Promise((resolve) => process.send!('blocked', undefined, {}, resolve));
    if (how === 'sleeping') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BLOCK_MS);
    else for (const endMs = performance.now() + BLOCK_MS; performance.now() < endMs;);
    process.send!('resumed');
    await cluster.put(cluster.self, 'written under the lock', { fence: held });
    return 'kept';
  });
  return outcome.catch((error) => error.code);
}

async function putsPerSecond(writers: number, durationMs: number): Promise<number> {
  const startMs = performance.now();
  let puts = 0;
  const write = async (): Promise<void> => {
    while (performance.now() < startMs + durationMs) await notes.put(`${puts++ % 10_000}`, VALUE);
  };
  await Promise.all(Array.from({ length: writers }, write));
  return (1_000 * puts) / (performance.now() - startMs);
}

async function answer(request: Request): Promise<unknown> {
  if (request[0] === 'block') return { lock: await block(request[1]) };
  if (request[0] === 'put') return putsPerSecond(request[1], request[2]);
  if (request[0] === 'lead') await cluster.stores.promote('notes', cluster.self);
  const { leader, raft } = cluster.status();
  return { leader, term: raft.term };
}

process.on('message', async (request: Request) => process.send!(await answer(request)));
process.on('disconnect', () => process.exit());
process.send!({});
