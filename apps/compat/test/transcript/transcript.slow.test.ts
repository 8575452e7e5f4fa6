import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { PREVIOUS_RELEASE, RECORDED_CHECKOUT, RECORDED_RELEASE, ROOT } from '../api/releases.ts';
import { recordSettings } from './manual.ts';
import { Programs } from './programs.ts';
import { SCENARIOS } from './scenarios.ts';
import { Transcript } from './transcript.ts';

const RELEASE = RECORDED_RELEASE ?? PREVIOUS_RELEASE;
const GOLDEN = join(import.meta.dirname, 'golden', RELEASE);
const programs = new Programs(mkdtempSync(join(tmpdir(), 'ds-transcript-')));

if (RECORDED_RELEASE !== undefined) recordSettings(RECORDED_RELEASE, RECORDED_CHECKOUT);

beforeAll(() => programs.build(RECORDED_RELEASE ? RECORDED_CHECKOUT : ROOT));

afterAll(() => {
  programs.killAll();
  rmSync(programs.directory, { recursive: true, force: true, maxRetries: 5 });
});

test.each(Object.entries(SCENARIOS))(`%s behaves as in ${RELEASE}`, async (name, scenario) => {
  const transcript = new Transcript(programs);
  await scenario(transcript);
  const file = join(GOLDEN, `${name}.json`);
  if (RECORDED_RELEASE !== undefined) {
    mkdirSync(GOLDEN, { recursive: true });
    writeFileSync(file, `${JSON.stringify(transcript.steps, null, 2)}\n`, { flag: 'wx' });
  }
  // Additional steps, headers and fields are compatible.
  expect(transcript.steps).toMatchObject(JSON.parse(readFileSync(file, 'utf8')));
});

test('every recorded scenario still runs', () => {
  const recorded = readdirSync(GOLDEN).map((file) => file.replace('.json', ''));
  expect(recorded.filter((name) => !Object.hasOwn(SCENARIOS, name))).toEqual([]);
});
