/** Runs the built demo from the command line. */
import type { BuiltDemo } from '@ds/demo/built';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Result } from '../../src/demo/scenario.ts';
import { PLANS, TENANTS } from '../../src/demo/tenants.ts';
import { buildDemo } from '../support/built-demo.ts';

let built: BuiltDemo;
beforeAll(async () => {
  built = await buildDemo();
});
afterAll(() => built?.remove());

it('exits with its verdict as the exit code, and cleans up', async () => {
  const demo = built.run(['--headless', '--json']);
  const code = await demo.exited;
  const result = demo.result<Result>();
  // On an overloaded host callers may get less than their share, which the demo reports.
  expect(code).toBe(result.isFair ? 0 : 1);
  expect(result.callers.map(({ name }) => name)).toContain('scraper');
  // No caller ever exceeds its limit.
  for (const { name, servedPerSecond } of result.callers) {
    expect(servedPerSecond).toBeGreaterThan(0);
    expect(servedPerSecond).toBeLessThan(1.05 * PLANS[TENANTS[name]!.plan]!.limit);
  }
  expect(demo.leftovers()).toEqual([]);
  await demo.close();
});

it('exits with 2 and an error message for invalid options', async () => {
  for (const args of [['--port', 'x'], ['--colour'], ['extra']]) {
    const demo = built.run(args);
    expect(await demo.exited).toBe(2);
    expect(demo.output).toMatch(/^The demo failed: .+\.\n$/);
    await demo.close();
  }
});
