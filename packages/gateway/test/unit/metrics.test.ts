import { Counter, Histogram, Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { Metrics } from '../../src/monitoring/metrics.ts';

it('reports the same samples as prom-client', async () => {
  const registers = [new Registry()];
  const labelNames = ['caller', 'route', 'outcome'];
  const buckets = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5];
  const total = new Counter({ name: 'gateway_requests_total', help: '-', labelNames, registers });
  const name = 'gateway_request_seconds';
  const seconds = new Histogram({ name, help: '-', labelNames, buckets, registers });
  const metrics = new Metrics();
  for (const [index, elapsedMs] of [0, 1, 1.5, 10, 10, 700, 5_000, 9_000].entries()) {
    const [caller, route] = [index % 2 ? 'a"b\\' : 'ada', index % 3 ? '/a' : '/b'];
    metrics.count(caller, route, 'admitted', elapsedMs);
    total.inc({ caller, route, outcome: 'admitted' });
    seconds.observe({ route, outcome: 'admitted' }, elapsedMs / 1_000);
  }
  const samples = (text: string) => text.match(/^(# TYPE )?gateway_.*/gm)!.sort();
  expect(samples(await metrics.text())).toEqual(samples(await registers[0]!.metrics()));
});
