import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sweepValidation } from '@ds/internal/sweep';
import { build } from 'esbuild';
import { afterAll, describe, expect, it } from 'vitest';
// @boundaries-ignore how programs are built for tests is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import * as simulate from '../../src/simulate.ts';

sweepValidation(simulate, { countHits: { args: () => ['lru', 2, ['a', 'b', 'a'], () => 0.5] } });

describe('a request trace', () => {
  it('has an optimum that no policy beats', () => {
    const requests = [...'abcdabeabcde'];
    expect(simulate.countHits('belady', 3, requests)).toBe(5);
    for (const policy of simulate.SIMULATED_POLICIES) {
      expect(simulate.countHits(policy, 3, requests)).toBeLessThanOrEqual(5);
    }
  });

  const folder = mkdtempSync(join(tmpdir(), 'ds-cache-'));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  it('can be read from a file and plotted', async () => {
    await build(program({ bin: new URL('../../src/bin.ts', import.meta.url).pathname }, folder));
    const [file, svg] = [join(folder, 'requests.txt'), join(folder, 'rates.svg')];
    writeFileSync(file, [...'abcdabeabcde'].join('\r\n'));
    const run = (...args: string[]): string =>
      execFileSync(process.execPath, [join(folder, 'bin.mjs'), ...args], {
        encoding: 'utf8',
        stdio: ['ignore', 'pipe', 'pipe'],
      });
    const said = run('simulate', file, '--capacity', '3', '--svg', svg);
    expect(said).toContain('12 requests for 5 keys');
    expect(said).toMatch(/^belady .*41\.67/m);
    expect(readFileSync(svg, 'utf8')).toContain('>adaptive</text>');
    expect(() => run('simulate', file, '--capacity', 'many')).toThrow(
      "an integer of at least 1, got 'many'",
    );
    expect(() => run('simulate')).toThrow('usage: ds-cache');
  });
});
