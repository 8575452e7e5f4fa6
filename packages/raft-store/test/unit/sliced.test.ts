import { expect, it } from 'vitest';
import { sliced } from '../../src/coordinator/sliced.ts';

/** The lengths of a feed's slices, if each event takes 1 ms and other work `othersMs` per turn. */
async function slicesBeside(othersMs: number): Promise<number[]> {
  const slices: number[] = [];
  let [nowMs, startMs] = [0, 0];
  const clock = {
    now: () => nowMs,
    monotonic: () => nowMs,
    setTimer(_: number, fire: () => void) {
      slices.push(nowMs - startMs);
      nowMs += othersMs;
      startMs = nowMs;
      queueMicrotask(fire);
      return { cancel() {} };
    },
  };
  async function* events() {
    for (let event = 0; event < 1_000; event += 1) yield event;
  }
  for await (const _ of sliced(events(), clock)) nowMs += 1;
  return slices.slice(0, 3);
}

it('a feed takes turns as long as those of other work, within bounds', async () => {
  expect(await slicesBeside(0)).toEqual([32, 32, 32]);
  expect(await slicesBeside(128)).toEqual([32, 128, 128]);
  expect(await slicesBeside(5_000)).toEqual([32, 416, 416]);
});
