/** Metadata depends on the current members, not on past restarts or disks. */
import { expect, it } from 'vitest';
import { Script } from './simulation/scripted-faults.ts';

const RESTARTS = 3_000;
const REPLACEMENTS = 200;

it(`after ${RESTARTS} restarts and ${REPLACEMENTS} disk replacements, a put writes at most twice the bytes of the first`, async () => {
  // No background collection runs, so it cannot be what keeps the key small.
  const options = () => ({ antiEntropyIntervalMs: 1e9 });
  const script = await Script.start({ options, maxEvents: 20_000_000 });
  const { nodes } = script.view;
  let replaces: string | undefined;
  /** The bytes that all replicas write for one put of the key. */
  const put = async (id: string): Promise<number> => {
    const before = script.bytesWritten();
    replaces = await script.put(id, 'hot', 'value', { replaces, ack: 'all' });
    return script.bytesWritten() - before;
  };
  const measure = async (): Promise<{ bytes: number; version: number }> => {
    await script.world.runFor(2_000);
    return { bytes: await put('a'), version: replaces!.length };
  };

  const first = await measure();
  for (let step = 0; step < RESTARTS + REPLACEMENTS; step += 1) {
    const id = nodes[step % nodes.length]!;
    if (step % 16 === 15) script.replaceDisk(id);
    else script.world.restart(id);
    await script.ready();
    await put(id);
  }
  const last = await measure();

  console.log({ first, last });
  expect(last.bytes).toBeLessThanOrEqual(2 * first.bytes);
  expect(await script.values('b', 'hot')).toEqual(['value']);
});
