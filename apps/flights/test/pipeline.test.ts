import { runBatch } from '@ds/streams';
import { expect, it } from 'vitest';
import { flightsPipeline } from '../src/pipeline.ts';

it('gives each notice its own ordering key, and counts flights of unknown airports', async () => {
  const flights = ['ORD', 'ORD', 'ZZZ'].map((origin, row) => ({
    key: origin,
    value: { row, minute: 60, delay: 200, distance: 1, origin, destination: 'LAX' },
  }));
  const airports = [{ key: 'ORD', value: { code: 'ORD', city: 'Chicago', state: 'IL' } }];
  expect(await runBatch(flightsPipeline(), { airports, flights })).toMatchObject({
    notices: [{ key: '0' }, { key: '1' }],
    hours: [{ key: 'ORD' }, { key: 'ZZZ' }],
    states: [{ key: 'IL', value: { start: 0, value: [2, 400, 200, 200] } }],
  });
});
