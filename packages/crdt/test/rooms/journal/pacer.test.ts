import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import { Pacer } from '../../../src/rooms/journal/pacer.ts';

it.each([
  { queryMs: 5, samples: 200, startsMs: [0, 0, 0, 10, 20] },
  { queryMs: 500, samples: 200, startsMs: [0, 0, 0, 30, 60] },
  { queryMs: 8, samples: 1, startsMs: [0, 0, 0, 4, 8] },
])(
  'after $samples queries of $queryMs ms, back-to-back queries start at $startsMs',
  async ({ queryMs, samples, startsMs }) => {
    const clock = new ManualClock();
    const pacer = new Pacer(clock);
    for (let nth = 0; nth < samples; nth += 1) pacer.observe(queryMs);
    const seen: number[] = [];
    const query = async () => {
      while (seen.length < startsMs.length) {
        await pacer.wait();
        seen.push(Math.round(clock.monotonic()));
      }
    };
    await Promise.all([query(), clock.run(100)]);
    expect(seen).toEqual(startsMs);
  },
);
