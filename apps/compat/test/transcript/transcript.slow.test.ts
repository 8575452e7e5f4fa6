import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { RECORDED_CHECKOUT, RECORDED_RELEASE, ROOT } from '../api/releases.ts';
import { recordSettings } from './manual.ts';
import { Programs } from './programs.ts';
import { SCENARIOS } from './scenarios.ts';
import { Transcript } from './transcript.ts';

const GOLDEN = join(ROOT, 'apps/compat/test/transcript/golden');
const programs = new Programs(mkdtempSync(join(tmpdir(), 'ds-transcript-')));

/** Every golden file, as `[release, scenario]`. */
const recorded = (): string[][] =>
  readdirSync(GOLDEN).flatMap((release) =>
    readdirSync(join(GOLDEN, release)).map((file) => [release, file.replace('.json', '')]),
  );

if (RECORDED_RELEASE !== undefined) recordSettings(RECORDED_RELEASE, RECORDED_CHECKOUT);

beforeAll(() => programs.build(RECORDED_RELEASE ? RECORDED_CHECKOUT : ROOT));

afterAll(() => {
  programs.killAll();
  rmSync(programs.directory, { recursive: true, force: true, maxRetries: 5 });
});

test.each(Object.entries(SCENARIOS))('%s behaves as in every release', async (name, scenario) => {
  const transcript = new Transcript(programs);
  await scenario(transcript);
  if (RECORDED_RELEASE !== undefined) {
    mkdirSync(join(GOLDEN, RECORDED_RELEASE), { recursive: true });
    const text = `${JSON.stringify(transcript.steps, null, 2)}\n`;
    writeFileSync(join(GOLDEN, RECORDED_RELEASE, `${name}.json`), text, { flag: 'wx' });
  }
  const releases = recorded().filter(([, scenario]) => scenario === name);
  expect(releases).not.toEqual([]);
  for (const [release] of releases) {
    const steps = JSON.parse(readFileSync(join(GOLDEN, release!, `${name}.json`), 'utf8'));
    // Additional steps, headers and fields are compatible.
    expect(transcript.steps, release).toMatchObject(steps);
  }
});

test('every recorded scenario still runs', () => {
  expect(recorded().filter(([, name]) => !Object.hasOwn(SCENARIOS, name!))).toEqual([]);
});
