import { describe, expect, it } from 'vitest';
import { sourcesHash, withMarks, withSoak } from '../reference/soaks.mjs';
import { soakFor } from '../testing/timed-soak.mjs';

const pageWith = (plain: string, ring: string) =>
  `## Soaks\n\n| compose | Crashes. | ${plain} |\n| compose, \`ring\` | Joins. | ${ring} |\n\n## Next\n`;

it('marks a soak once its sources have changed', () => {
  const soak = { name: 'compose', scenario: 'ring', seeds: 3_000, hash: 'aa' };
  const page = withSoak(pageWith('50', '20 †'), soak);
  expect(withMarks(page, () => 'aa')).toBe(pageWith('50 †', '3,000 <!-- aa -->'));
  expect(withMarks(page, () => 'bb')).toBe(pageWith('50 †', '3,000 <!-- aa --> †'));
});

it('gives packages different hashes', () => {
  expect(sourcesHash('hashring')).not.toBe(sourcesHash('saga'));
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
