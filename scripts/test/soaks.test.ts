import { describe, expect, it } from 'vitest';
import { withSoak } from '../testing/soak-table.mjs';
import { sharesOf } from '../testing/soak-workers.mjs';
import { soakFor } from '../testing/timed-soak.mjs';

describe('the table of soaks', () => {
  const pageWith = (ring: string) =>
    `## Soaks\n\n| compose | Crashes. | 50 (aaaa) |\n| compose, \`ring\` | Joins. | ${ring} |\n\n## Next\n`;
  const soak = { name: 'compose', scenario: 'ring', commit: 'cccc', simulatedMs: 0 };

  it.each([
    ['none', 20, '20 (cccc)'],
    ['3,000 (aaaa)', 999, '3,000 (aaaa)'],
    ['3,000 (aaaa, 2 h)', 1_000, '1,000 (cccc)'],
    ['500 (aaaa, 2 h)', 499, '500 (aaaa, 2 h)'],
    ['500 (aaaa, 2 h)', 500, '500 (cccc)'],
    ['3,000 (cccc, 2 h)', 1_000, '3,000 (cccc, 2 h)'],
  ])(
    'keeps the latest soak of 1,000 seeds, or else the largest: %s, then %i',
    (before, seeds, after) => {
      expect(withSoak(pageWith(before), { ...soak, seeds })).toBe(pageWith(after));
    },
  );

  it('gives the simulated hours', () => {
    const page = withSoak(pageWith('none'), { ...soak, seeds: 9, simulatedMs: 5_400_000 });
    expect(page).toBe(pageWith('9 (cccc, 1.5 h)'));
  });

  it('rejects a scenario without a row, and names the rows of the package', () => {
    expect(() => withSoak(pageWith('none'), { ...soak, scenario: 'year', seeds: 1 })).toThrow(
      /no row for "compose, `year`".*"compose, `ring`"/,
    );
  });
});

it('the shares of the workers hold each seed once', () => {
  expect(sharesOf(100, 8, 3)).toEqual([
    { firstSeed: 100, seeds: 2 },
    { firstSeed: 102, seeds: 3 },
    { firstSeed: 105, seeds: 3 },
  ]);
  expect(sharesOf(100, 1, 3)).toEqual([{ firstSeed: 100, seeds: 1 }]);
});

describe('a soak by time', () => {
  /** Each seed takes a second, and every hundredth fails. */
  async function soakSeconds(seconds: number, interruptedAt?: number) {
    const ran: number[] = [];
    const interrupt = new AbortController();
    const options = { firstSeed: 1, seeds: 20, signal: interrupt.signal };
    async function runRound({ firstSeed, seeds }: typeof options) {
      const round = Array.from({ length: seeds }, (_, nth) => firstSeed + nth);
      ran.push(...round);
      if (round.some((seed) => seed === interruptedAt)) interrupt.abort();
      const failed = round
        .filter((seed) => seed % 100 === 0)
        .map((seed) => ({ seed, message: '' }));
      return { seeds, failed, coverage: { crashes: 2 * seeds, maxTerm: 7, 'chain.maxLag': 3 } };
    }
    return {
      ran,
      ...(await soakFor(seconds * 1_000, options, runRound, () => ran.length * 1_000)),
    };
  }

  it('runs consecutive seeds until the time is up, and adds up their results', async () => {
    expect(await soakSeconds(250)).toMatchObject({
      ran: Array.from({ length: 250 }, (_, nth) => nth + 1),
      seeds: 250,
      failed: [{ seed: 100 }, { seed: 200 }],
      coverage: { crashes: 500, maxTerm: 7, 'chain.maxLag': 3 },
    });
  });

  it('runs its minimum of seeds, however long they take', async () => {
    expect((await soakSeconds(5)).seeds).toBe(20);
  });

  it('starts no round after an interruption', async () => {
    expect((await soakSeconds(250, 20)).seeds).toBe(20);
  });
});
