import { describe, expect, it } from 'vitest';
import { ROOT } from '../rules/repository.ts';
import { sourcesUnder } from '../rules/sources.ts';
import { styleFaults } from '../rules/style.ts';

// The rule and this test contain the forbidden patterns.
const EXEMPT = /^scripts\/(rules\/style|test\/style\.test)\.ts$/;

it.each(['packages', 'apps', 'scripts'])('%s follows the style rules', (folder) => {
  const sources = sourcesUnder(ROOT, folder).filter(({ file }) => !EXEMPT.test(file));
  expect(sources.flatMap(styleFaults)).toEqual([]);
});

describe('the style rules', () => {
  const faults = (text: string, file = 'packages/raft/src/log.ts'): string[] =>
    styleFaults({ file, text });

  it.each([
    '// TODO: the rest',
    '// @ts-nocheck',
    '/** @deprecated Use `open`. */',
    '/** Mutation tests override it. */',
    '// Only a planted bug passes false.',
    'const leftOut = !process.env.CI;',
    'AbortSignal.any([a, b]);',
    'fc.assert(property);',
    'const decoder = new TextDecoder();',
    `test.fails('works', () => {});`,
  ])('reject %s', (text) => {
    expect(faults(text)).toHaveLength(1);
  });

  it.each(['utils', 'helper', 'types', 'common'])('reject a folder or file named %s', (name) => {
    expect(faults('', `packages/raft/src/${name}/log.ts`)).toHaveLength(1);
    expect(faults('', `packages/raft/src/${name}.ts`)).toHaveLength(1);
  });

  it.each(['sim/src/hunt.ts', 'raft/test/planted.ts'])('accept a mutant in %s', (file) =>
    expect(faults('// a mutant', `packages/${file}`)).toEqual([]),
  );

  it('accept conditional tests and explicit decoders', () => {
    expect(faults(`it.skipIf(absent)('works', () => {});`)).toEqual([]);
    expect(faults(`new TextDecoder('utf-8', { ignoreBOM: true });`)).toEqual([]);
  });
});
