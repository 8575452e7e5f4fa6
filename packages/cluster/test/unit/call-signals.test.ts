import { getEventListeners } from 'node:events';
import { orAborted } from '@ds/internal';
import { expect, it } from 'vitest';
import { CallSignals } from '../../src/api/call-signals.ts';
import { openManualCluster } from '../manual-cluster.ts';

it.each([0, 1])('a call is aborted by either source, after another has ended (%i)', async (at) => {
  const sources = [new AbortController(), new AbortController()] as const;
  const signals = new CallSignals(sources[0].signal);
  const waiting = signals.run(sources[1].signal, (until) =>
    orAborted(new Promise(() => {}), until),
  );
  await signals.run(sources[1].signal, async () => {});
  sources[at]!.abort('stop');
  await expect(waiting).rejects.toBe('stop');
  expect(sources.flatMap(({ signal }) => getEventListeners(signal, 'abort'))).toEqual([]);
});

it('a finished call leaves nothing on its signal for the garbage collector', async () => {
  const { group, a, settled } = await openManualCluster();
  for (const caller of [a, group.connect()]) {
    const { signal } = new AbortController();
    await settled(caller.put('k', 1, { signal, ttlMs: 1_000 }));
    await settled(caller.get('k', { signal }));
    await settled(caller.entries('', { signal }));
    await settled(caller.lock('job', (held) => held.signal.aborted, { signal }));
    await settled(caller.tryLock('job', () => {}, { signal }));
    await settled(caller.lockHolder('job', { signal }));
    await settled(caller.delete('k', { signal }));
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  }
});
