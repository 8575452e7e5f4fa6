import { describe, expect, it } from 'vitest';
import { saga } from '../../src/index.ts';
import { Fixture } from './fixture.ts';

describe('a saga that crashes its worker', () => {
  it.each([2, 5])('is the only one to be compensated, with %i attempts each', async (attempts) => {
    let hasCrashed = false;
    let generation = 0;
    const order = saga<string>('order').step('pay', {
      run: ({ input }) => {
        const own = generation;
        return new Promise<void>((resolve) => {
          place.clock.setTimer(input === 'bad' ? 10 : 100, () => {
            if (own !== generation) return;
            if (input === 'bad') hasCrashed = true;
            else resolve();
          });
        });
      },
      compensate: () => {},
      retry: { attempts },
    });
    const place: Fixture = new Fixture({ sagas: [order] });
    let sagas = await place.open();
    const inputs = Array.from({ length: 21 }, (_, n) => (n === 1 ? 'bad' : 'good'));
    await place.until(Promise.all(inputs.map((input, n) => sagas.start(order, `o${n}`, input))));
    for (let turn = 0; turn < 300; turn += 1) {
      await place.clock.run(10);
      if (!hasCrashed) continue;
      hasCrashed = false;
      generation += 1;
      sagas = await place.open();
    }
    const statuses = await place.until(Promise.all(inputs.map((_, n) => sagas.describe(`o${n}`))));
    expect(statuses.map(({ ending }) => ending)).toEqual(
      inputs.map((input) => (input === 'bad' ? 'compensated' : 'completed')),
    );
    expect(generation).toBe(5);
  });
});
