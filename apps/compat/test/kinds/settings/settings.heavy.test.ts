/** A deploy that changes an option keeps what was stored under the former one, or is refused. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import { ROOT } from '../../api/releases.ts';
import { type Deploy, withDeploys } from './deploys.ts';
import { ENGINES } from './engines.ts';
import type { Changed, Entrance } from './entrance.ts';
import { LIMITS } from './limits.ts';
import { TESTED_ELSEWHERE, WITHOUT_SETTINGS } from './other-openers.ts';
import { TOPOLOGIES } from './topologies.ts';
import { WORK } from './work.ts';

const ENTRANCES = { ...ENGINES, ...TOPOLOGIES, ...LIMITS, ...WORK };

const shown = (changed: Changed): string => inspect(changed, { breakLength: Infinity, depth: 3 });

function programOf({ open }: Entrance, deploy: Deploy) {
  return {
    write: () => deploy(async (host) => (await open(host, {})).write()),
    read: (changed: Changed) => deploy(async (host) => (await open(host, changed)).read()),
  };
}

describe.each(Object.entries(ENTRANCES))('%s', (_, entrance) => {
  const { stored, kept = [], refused = [] } = entrance;

  for (const changed of kept) {
    it(`keeps its data under ${shown(changed)}`, () =>
      withDeploys(async (deploy) => {
        const { write, read } = programOf(entrance, deploy);
        await write();
        expect(await read(changed)).toEqual(stored);
      }));
  }

  if (refused.length === 0) return;
  it('refuses the options that do not fit its data, and loses nothing', () =>
    withDeploys(async (deploy) => {
      const { write, read } = programOf(entrance, deploy);
      await write();
      for (const [changed, error] of refused) {
        await expect(read(changed), shown(changed)).rejects.toThrow(error);
      }
      expect(await read({})).toEqual(stored);
    }));
});

/** An entry of an API reference for a function whose name starts with `open`. */
const OPENER = /(?<=^- \*\*\[`)open[A-Z]\w*/gm;

it('the table has a row or a reason for each opener', () => {
  const openers = globSync('packages/*/docs/api.md', { cwd: ROOT }).flatMap(
    (file) => readFileSync(join(ROOT, file), 'utf8').match(OPENER) ?? [],
  );
  const listed = [
    ...Object.values(ENTRANCES).flatMap(({ covers }) => covers),
    ...Object.keys(TESTED_ELSEWHERE),
    ...Object.values(WITHOUT_SETTINGS).flat(),
  ];
  expect(new Set(listed)).toEqual(new Set(openers));
});

it.each(Object.entries(TESTED_ELSEWHERE))('%s has a test of its own', (_, [file, title]) => {
  expect(readFileSync(join(ROOT, 'packages', file), 'utf8')).toContain(title);
});
