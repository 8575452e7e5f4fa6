/** Goldens that need no database server. One file, so that every package loads once. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import * as formats from '../formats/index.ts';
import { formatsIn, GOLDENS, testGoldens } from './golden-files.ts';

const ROOT = join(import.meta.dirname, '../../../..');
const ENGINE = 'node_modules/@ds/storage-lsm';

it('every golden has a check, and every format a golden', () => {
  const names = Object.values(formats).flatMap((list) => list.map(({ name }) => name));
  const written = [...GOLDENS.values()].flatMap(formatsIn);
  expect([...new Set(written)].sort()).toEqual(names.sort());
});

describe('libraries', () => testGoldens(formats.LIBRARY_FORMATS, () => undefined));

describe('Kv stores', () => testGoldens(formats.KV_FORMATS, () => undefined));

describe('stores of a cluster', () => testGoldens(formats.CLUSTER_STORE_FORMATS, () => undefined));

describe('Raft stores', () => testGoldens(formats.RAFT_STORE_FORMATS, () => undefined));

describe('programs', () => {
  let project: string;

  // Bundled from the sources, so that no build has to come first.
  beforeAll(async () => {
    project = mkdtempSync(join(tmpdir(), 'ds-golden-programs-'));
    const entries = {
      server: join(ROOT, 'apps/kv-store/src/server.ts'),
      dskv: join(ROOT, 'apps/kv-store/src/dskv.ts'),
      journal: join(ROOT, 'packages/journal/src/bin.ts'),
      [`${ENGINE}/index`]: join(ROOT, 'packages/storage-lsm/src/index.ts'),
    };
    await build(program(entries, project));
    writeFileSync(join(project, ENGINE, 'package.json'), '{ "main": "index.mjs" }');
  });
  afterAll(() => rmSync(project, { recursive: true, force: true }));

  testGoldens(formats.PROGRAM_FORMATS, () => ({
    server: join(project, 'server.mjs'),
    dskv: join(project, 'dskv.mjs'),
    journal: join(project, 'journal.mjs'),
    project,
  }));
});
