import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'tsup';
import { afterAll, beforeAll } from 'vitest';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import { PROGRAM_FORMATS } from '../formats/programs.ts';
import { testGoldens } from './golden-files.ts';

const ROOT = join(import.meta.dirname, '../../../..');
const ENGINE = 'node_modules/@ds/storage-lsm';
const project = mkdtempSync(join(tmpdir(), 'ds-golden-programs-'));

// Bundled from the sources, so that no build has to come first.
beforeAll(async () => {
  const entries = {
    server: join(ROOT, 'apps/kv-store/src/server.ts'),
    dskv: join(ROOT, 'apps/kv-store/src/dskv.ts'),
    journal: join(ROOT, 'packages/journal/src/bin.ts'),
    [`${ENGINE}/index`]: join(ROOT, 'packages/storage-lsm/src/index.ts'),
  };
  await build(program(entries, project));
  writeFileSync(join(project, ENGINE, 'package.json'), '{ "main": "index.mjs" }');
}, 120_000);
afterAll(() => rmSync(project, { recursive: true, force: true }));

testGoldens(PROGRAM_FORMATS, () => ({
  server: join(project, 'server.mjs'),
  dskv: join(project, 'dskv.mjs'),
  journal: join(project, 'journal.mjs'),
  project,
}));
