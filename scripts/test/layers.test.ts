import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { cycleFaults } from '../rules/cycles.ts';
import { FOLDER_RULES, folderFaults, releaseFaults } from '../rules/folders.ts';
import { type Layer, layerViolations, type Member } from '../rules/layers.ts';
import { members, ROOT } from '../rules/repository.ts';
import { sourcesUnder } from '../rules/sources.ts';

// apps/compat consists of tests only.
const all = members().filter(({ name }) => name !== '@ds/compat');

describe('imports follow the layers in', () => {
  it.each(all.map((member) => [member.name, member] as const))('%s', (_name, member) => {
    const sources = sourcesUnder(ROOT, join(member.folder, 'src'));
    expect(sources.length).toBeGreaterThan(0);
    expect(sources.flatMap((source) => layerViolations(source, member, all))).toEqual([]);
    expect(cycleFaults(sources)).toEqual([]);
  });
});

it('the files of @ds/saga form no cycle, not even through types', () => {
  expect(cycleFaults(sourcesUnder(ROOT, 'packages/saga/src'), true)).toEqual([]);
});

describe.each(Object.entries(FOLDER_RULES))('the order of the folders of %s', (root, rules) => {
  it('is kept by every import', () => {
    const sources = sourcesUnder(ROOT, root);
    expect(sources.length).toBeGreaterThan(0);
    expect(sources.flatMap((source) => folderFaults(source, root, rules))).toEqual([]);
  });

  it('confines the names of releases', () => {
    const sources = sourcesUnder(ROOT, root);
    expect(sources.flatMap((source) => releaseFaults(source, root, rules))).toEqual([]);
  });
});

const RULES = { order: ['low', 'high'], sealed: ['low/old'], namingReleases: ['low/old'] };

it.each([
  ['low/a.ts', '// Absent before 0.6.0.', 1],
  ['low/a.ts', `connect('10.0.0.1', '0.0.0.0');`, 0],
  ['low/old/c.ts', '// Absent before 0.6.0.', 0],
])('the names of releases are judged in %s with %s', (file, text, count) => {
  expect(releaseFaults({ file: `src/${file}`, text }, 'src', RULES)).toHaveLength(count);
});

it.each([
  ['low/a.ts', `import type { B } from '../high/b.ts';`, 1],
  ['low/a.ts', `await import('../index.ts');`, 1],
  ['high/b.ts', `import '../low/old/c.ts';`, 1],
  ['other/d.ts', '', 1],
  ['high/b.ts', `import '../low/a.ts'; import '../low/old/index.ts';`, 0],
  ['low/old/index.ts', `export * from './c.ts';`, 0],
  ['index.ts', `export * from './high/b.ts';`, 0],
])('the order of folders judges %s with %s', (file, text, count) => {
  expect(folderFaults({ file: `src/${file}`, text }, 'src', RULES)).toHaveLength(count);
});

describe('an import cycle', () => {
  const faults = (files: Record<string, string>): string[] =>
    cycleFaults(Object.entries(files).map(([file, text]) => ({ file, text })));

  it('is detected between files', () => {
    const files = { 'a.ts': `import './b.ts';`, 'b.ts': `export * from './a.ts';` };
    expect(faults(files)).toEqual(['import cycle: a.ts -> b.ts -> a.ts']);
  });

  it('is detected between folders whose files form none', () => {
    const files = { 'a/x.ts': `import '../b/y.ts';`, 'b/z.ts': `import '../a/w.ts';` };
    expect(faults(files)).toEqual(['import cycle: a -> b -> a']);
  });

  it('is detected if a lazy import closes it', () => {
    const files = { 'a.ts': `await import('./b.ts');`, 'b.ts': `import './a.ts';` };
    expect(faults(files)).toEqual(['import cycle: a.ts -> b.ts -> a.ts']);
  });

  it('may consist of types', () => {
    const files = { 'a.ts': `import './b.ts';`, 'b.ts': `import type { A } from './a.ts';` };
    expect(faults(files)).toEqual([]);
  });
});

describe('a layer violation is detected', () => {
  const NAMES = ['clock', 'transport', 'storage', 'crdt', 'resilience', 'sim', 'storage-lsm'];
  NAMES.push(
    'journal',
    'transport-ws',
    'raft',
    'gossip',
    'cluster',
    'other-kit',
    'kv-store',
    'cart',
  );
  const member = (name: string, layer: Layer): Member => ({
    name: `@ds/${name}`,
    layer,
    folder: `${layer === 'app' ? 'apps' : 'packages'}/${name}`,
    dependencies: ['ws', ...NAMES.map((each) => `@ds/${each}`)],
  });
  const kit = [
    ...['clock', 'transport', 'storage'].map((name) => member(name, 'port')),
    member('journal', 'upper-port'),
    ...['crdt', 'resilience'].map((name) => member(name, 'value')),
    ...['sim', 'storage-lsm', 'transport-ws'].map((name) => member(name, 'driver')),
    ...['raft', 'gossip'].map((name) => member(name, 'mechanism')),
    ...['cluster', 'other-kit'].map((name) => member(name, 'kit')),
    ...['kv-store', 'cart'].map((name) => member(name, 'app')),
    member('internal', 'bundled'),
  ];
  const faults = (name: string, text: string): string[] => {
    const from = kit.find((candidate) => candidate.name === `@ds/${name}`);
    if (!from) throw new Error(name);
    return layerViolations({ file: `${from.folder}/src/index.ts`, text }, from, kit);
  };

  it.each([
    ['clock', `import { Transport } from '@ds/transport';`],
    ['transport', `import { x } from '@ds/storage';`],
    ['storage', `export * from '@ds/sim';`],
    ['crdt', `import { copyPlain } from '@ds/transport';`],
    ['crdt', `import { backoff } from '@ds/resilience';`],
    ['sim', `import { backoff } from '@ds/resilience';`],
    ['sim', `import type { Raft } from '@ds/raft';`],
    ['transport-ws', `import { World } from '@ds/sim';`],
    ['storage-lsm', `const ws = await import('@ds/transport-ws');`],
    ['raft', `import { Lsm } from '@ds/storage-lsm';`],
    ['raft', `let swim: import('@ds/gossip').Swim;`],
    ['raft', `export { put } from '@ds/kv-store/client';`],
    ['raft', `import { term } from '../test/term.ts';`],
    ['raft', `import { now } from '../../clock/src/clock.ts';`],
    ['journal', `import { Lsm } from '@ds/storage-lsm';`],
    ['journal', `import { backoff } from '@ds/resilience';`],
    ['storage', `import type { Journal } from '@ds/journal';`],
    ['storage-lsm', `import type { Journal } from '@ds/journal';`],
    ['raft', `import lodash from 'lodash';`],
    ['raft', `import { x } from '@ds/absent';`],
    ['raft', `import { openCluster } from '@ds/cluster';`],
    ['cluster', `import { x } from '@ds/other-kit';`],
    ['cluster', `import { put } from '@ds/kv-store/client';`],
    ['cart', `import { put } from '@ds/kv-store/client';`],
    ['internal', `import { systemClock } from '@ds/clock';`],
  ])('in %s: %s', (name, text) => {
    expect(faults(name, text)).toHaveLength(1);
  });

  it.each([
    ['transport', `import { systemClock } from '@ds/clock';`],
    ['crdt', `import type { NodeId } from '@ds/transport';`],
    ['crdt', `import { type NodeId, type Channel } from '@ds/transport';`],
    ['crdt', `import { HybridClock } from '@ds/clock';`],
    ['clock', `import { checkOptions } from '@ds/internal';`],
    ['sim', `import { MemoryNetwork } from '@ds/transport/memory';`],
    ['journal', `import { compareBytes } from '@ds/storage';`],
    ['raft', `import type { Journal } from '@ds/journal';`],
    ['transport-ws', `import ws from 'ws'; import { backoff } from '@ds/resilience';`],
    ['raft', `// import { Lsm } from '@ds/storage-lsm';\nimport { log } from './log.ts';`],
    ['raft', `const text = "import '@ds/gossip'";`],
    ['cluster', `import { Raft } from '@ds/raft'; import { Lsm } from '@ds/storage-lsm';`],
    ['kv-store', `import { openCluster } from '@ds/cluster';`],
    ['kv-store', `import { Raft } from '@ds/raft'; import { Lsm } from '@ds/storage-lsm';`],
  ])('and a legal import is accepted, in %s: %s', (name, text) => {
    expect(faults(name, text)).toEqual([]);
  });
});
