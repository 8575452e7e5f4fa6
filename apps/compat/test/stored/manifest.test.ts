/** Golden files are only ever added. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checksums, GOLDEN, MANIFEST, subdirectories } from './golden-files.ts';

/**
 * The length and digest of each manifest when it was committed. Lines may be appended; removing a
 * golden together with its lines, or regenerating it, fails here.
 */
const SEALED: Record<string, { readonly lines: number; readonly sha256: string }> = {
  '0.2.0': {
    lines: 299,
    sha256: '42dc5fa4d52f0e17326db27ab66ba00657428b9e0dcfb0198bace4403c42ca6c',
  },
  '0.3.0': {
    lines: 344,
    sha256: 'a42d69ccd417a4c3f3564ddb7ec76dc85000a04b297ed38c97387eae2adcfb64',
  },
  '0.3.0-pre': {
    lines: 44,
    sha256: 'f799bfb707512569cf00bbe4225f22f4f94f469a287fce19858cacfad8424f08',
  },
  '0.4.0': {
    lines: 508,
    sha256: '71a5104e9f226289fefce4ca2d684cd0ab546b6079287fb8c5f1fb9f7260436f',
  },
  '0.5.0': {
    lines: 462,
    sha256: 'ddbf7465d0e007189c63fe8a980cc0549e1ae9f41ce88e1521693be6ce930c66',
  },
  '0.5.0-pre': {
    lines: 15,
    sha256: '6ca3049a6919d2f65e498c5b3ee1da2c6b997941edd3e2e2c250421558d61bb7',
  },
  '0.6.0': {
    lines: 463,
    sha256: 'c2a79ec7c97e8d472b824f1f5c029dcaaafab28f0091df2407807a252a66f6b3',
  },
  '0.7.0': {
    lines: 546,
    sha256: '2d7be3ff7a3fa8ab0e423f24e5076b356033f98c7174985bfd641744b13de510',
  },
  '0.8.0-pre': {
    lines: 13,
    sha256: 'e3703c257bdea7f7234508377b66f5aed55d14621fa689221c2aa063c9a924cd',
  },
};

const manifestOf = (release: string): string[] =>
  readFileSync(join(GOLDEN, release, MANIFEST), 'utf8')
    .trimEnd()
    .split('\n');

it.each(subdirectories(GOLDEN))(
  'no golden file of %s is changed, missing or unlisted',
  (release) => {
    const found = subdirectories(join(GOLDEN, release)).flatMap((name) => checksums(release, name));
    expect(found.sort()).toEqual(manifestOf(release).sort());
  },
);

it('every release has a manifest whose sealed lines are unchanged', () => {
  const found = subdirectories(GOLDEN).map((release) => {
    const lines = manifestOf(release).slice(0, SEALED[release]?.lines);
    const sha256 = createHash('sha256')
      .update(`${lines.join('\n')}\n`)
      .digest('hex');
    return [release, { lines: lines.length, sha256 }];
  });
  expect(Object.fromEntries(found)).toEqual(SEALED);
});
