/**
 * A callback runs in the async context of the call that it was passed to, and never in that of
 * another request, however the work is queued, batched or retried. Long-lived work runs in none.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { sleep } from '@ds/clock';
import { expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../../api/releases.ts';
import { createHost } from '../manual-host.ts';
import { ENTRANCES, type Probe, WITHOUT_A_ROW } from './entrances.ts';

const tenant = new AsyncLocalStorage<string>();

it.each(Object.entries(ENTRANCES))('%s keeps its own async context', async (_, { open }) => {
  const host = tenant.run('opener', () => createHost());
  onTestFinished(host.close);
  const calls: { expected: string | undefined; actual: string | undefined }[] = [];
  const probeFor =
    (expected: string | undefined): Probe =>
    () =>
      void calls.push({ expected, actual: tenant.getStore() });

  const probes = { noContext: probeFor(undefined) };
  const request = await host.drive(tenant.run('opener', () => open(host, probes)));
  // The second burst finds loops and timers that the first has started.
  for (const names of [
    ['a', 'b', 'c'],
    ['d', 'e', 'f'],
  ]) {
    await host.drive(sleep(host.clock, 200));
    const burst = names.map((name) => tenant.run(name, () => request(name, probeFor(name))));
    await host.drive(Promise.all(burst));
  }
  await host.drive(sleep(host.clock, 200));

  expect(calls.length).toBeGreaterThanOrEqual(2);
  expect(calls.filter(({ expected, actual }) => actual !== expected)).toEqual([]);
});

/** A parameter or option through which the application passes work, rather than a listener. */
const CALLBACK =
  /(?<![#.\w])(?:access|body|edit|handle|handler|load|operation|with|work|write)\??:\s+(?:\(+(?:[^()]|\([^()]*\))*\) =>\s+(?:T|V|Result|unknown|void|Promise|Access)\b|\w*(?:Handler|Loader|Operation|Write)<|PartitionHandler)/;

it('the table has a row for each public file that takes such a callback', () => {
  const packages = join(ROOT, 'packages');
  const read = (file: string): string => readFileSync(join(packages, file), 'utf8');
  const publicFiles = globSync('*/docs/api.md', { cwd: packages }).flatMap((page) => {
    const [name] = page.split(/[\\/]/);
    return [...read(page).matchAll(/\]\(\.\.\/(src\/[^#)]+)/g)].map(([, at]) => `${name}/${at}`);
  });
  const declaring = [...new Set(publicFiles)].filter(
    (file) => !/^sim\/|conformance/.test(file) && CALLBACK.test(read(file)),
  );
  const listed = Object.values(ENTRANCES).map(({ declaredIn }) => declaredIn);
  expect(declaring.filter((file) => !listed.includes(file) && !(file in WITHOUT_A_ROW))).toEqual(
    [],
  );
  expect(Object.keys(WITHOUT_A_ROW).filter((file) => !declaring.includes(file))).toEqual([]);
});
