import { expect, it } from 'vitest';
import { formatTimings } from '../testing/timings.mjs';

it('adds up the minutes of each kind of test, and lists the most expensive first', () => {
  const file = (name: string, tier: string, cpuMs: number) => ({
    name,
    tier,
    cpuMs,
    durationMs: 2 * cpuMs,
  });
  const printed = formatTimings([
    file('packages/a/test/simulation/a.test.ts', 'quick', 6_000),
    file('packages/a/test/simulation/planted.test.ts', 'release', 60_000),
    file('packages/b/test/planted.test.ts', 'release', 30_000),
    { name: 'packages/b/test/unloadable.slow.test.ts', tier: 'release' },
  ]);
  expect(printed.split('\n').slice(0, 7)).toEqual([
    '     CPU  elapsed  minutes by kind of test',
    '     1.5      3.0  planted bugs',
    '     0.1      0.2  quick tier',
    '     0.0      0.0  other slow tests',
    '',
    '     CPU  elapsed  seconds of the slowest files',
    '    60.0    120.0  packages/a/test/simulation/planted.test.ts',
  ]);
});

it('totals every file of a package, and names only the slowest 30', () => {
  const files = Array.from({ length: 40 }, (_, index) => ({
    name: `${index < 10 ? 'scripts' : 'packages/a'}/test/${index}.test.ts`,
    tier: index % 2 === 0 ? 'quick' : 'release',
    cpuMs: index * 1_000,
    durationMs: 100_000,
  }));
  const printed = formatTimings(files);
  expect(printed).toContain('735.0   3000.0  packages/a\n    45.0   1000.0  scripts');
  const slowest = files.slice(10).map(({ name }) => name);
  expect(printed.match(/\S+\.test\.ts/g)).toEqual(slowest.reverse());
});
