/** No default changes, and no limit tightens, unless the upgrade guide says so. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { PREVIOUS_RELEASE, RECORDED_CHECKOUT, RECORDED_RELEASE, ROOT } from '../api/releases.ts';
import { missingFromUpgradeGuide } from '../api/upgrade-guide.ts';
import { changesSince, extract, extractFile, type Recording } from './extract.ts';

/** The intended changes, each with the words by which UPGRADING.md lists it. */
const ACCEPTED: Readonly<Record<string, string>> = {
  '@ds/cluster RestoreClusterOptions.skipVersions':
    'positions, versions and fencing tokens no longer fit in 32 bits',
};
const GOLDEN = join(import.meta.dirname, 'golden');

if (RECORDED_RELEASE !== undefined) {
  mkdirSync(GOLDEN, { recursive: true });
  const text = `${JSON.stringify(extract(RECORDED_CHECKOUT), null, 2)}\n`;
  writeFileSync(join(GOLDEN, `${RECORDED_RELEASE}.json`), text, { flag: 'wx' });
}

const current = extract(ROOT);

test(`the defaults and limits of ${PREVIOUS_RELEASE} hold, apart from the accepted changes`, () => {
  const file = join(GOLDEN, `${PREVIOUS_RELEASE}.json`);
  const recorded: Recording = JSON.parse(readFileSync(file, 'utf8'));
  const changes = changesSince(recorded, current);
  expect(Object.keys(changes).sort(), JSON.stringify(changes)).toEqual(
    Object.keys(ACCEPTED).sort(),
  );
  // A declaration that is renamed escapes the comparison, so most must still be found.
  for (const kind of ['defaults', 'maximums', 'minimums'] as const) {
    const names = Object.keys(recorded[kind]);
    const found = names.filter((name) => Object.hasOwn(current[kind], name));
    expect(found.length, kind).toBeGreaterThan(0.8 * names.length);
  }
});

test('the upgrade guide names every accepted change', () => {
  expect(missingFromUpgradeGuide(Object.values(ACCEPTED))).toEqual([]);
});

test('a changed default and a tighter limit are found, and a looser limit is not', () => {
  function recordingOf(timeout: string, kilobytes: number, range: string): Recording {
    const recording: Recording = { defaults: {}, maximums: {}, minimums: {} };
    const source = `
      interface Options { /** The limit. @default ${timeout} */ readonly timeoutMs?: number }
      const MAX_BYTES = ${kilobytes} * 2 ** 10;
      const FIELDS = { replicas: integer(${range}) };`;
    extractFile('shop', source, new Set(['MAX_BYTES']), recording);
    return recording;
  }
  const old = recordingOf('2,000', 4, '1, 16');
  expect(changesSince(old, recordingOf('2000, which suits a LAN', 8, '0'))).toEqual({});
  expect(changesSince(old, recordingOf('30000', 2, '2, 16'))).toEqual({
    'shop Options.timeoutMs': 'the default was 2000, and is 30000',
    'shop MAX_BYTES': 'the maximum was 4096, and is 2048',
    'shop FIELDS.replicas': 'the minimum was 1, and is 2',
  });
});
