import { afterEach, expect, it, vi } from 'vitest';
import { Shaper } from '../../src/index.ts';

afterEach(() => void vi.useRealTimers());

it('a queue continues after a test has dropped its timer, before that timer is due', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const shaper = new Shaper({ limit: 1, windowMs: 10 });
  const turns = [shaper.turn(), shaper.turn()];
  vi.useRealTimers();
  await Promise.all([...turns, shaper.turn()]);
  expect(shaper.waiting).toBe(0);
});
