import { expect, it, onTestFinished } from 'vitest';
import { buildDemo, run } from './built-demo.ts';

it('the demo loses no record while its node processes are killed, and cleans up', async () => {
  const built = await buildDemo();
  const demo = run(built, ['--headless', '--records', '2000']);
  onTestFinished(async () => {
    await demo.close();
    built.remove();
  });
  expect(await demo.exited, demo.output).toBe(0);
  expect(demo.output).toContain('0 lost, 0 wrong');
  expect(demo.leftovers()).toEqual([]);
}, 240_000);
