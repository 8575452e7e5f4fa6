/** Golden files are only ever added. */
import { expect, it } from 'vitest';
import type { FileTree } from '../packs/pack.ts';
import { checksums, GOLDENS, MANIFEST, sha256 } from './golden-files.ts';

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
  '0.8.0': {
    lines: 567,
    sha256: '5f295556489fd69a13d2759017aa5070846df5cb0208568048c865d9476160ad',
  },
  '0.8.0-pre': {
    lines: 13,
    sha256: 'e3703c257bdea7f7234508377b66f5aed55d14621fa689221c2aa063c9a924cd',
  },
  '0.9.0': {
    lines: 611,
    sha256: 'ea26544b8d541d605d4f76f3f0ac959912b2a2deba4811ee916e8fbc2427beff',
  },
  '0.10.0': {
    lines: 636,
    sha256: '0aa492a77e4db4e5759fe5eacfe3c4aca116498cf1ac8ebf4e2c5fe99f767855',
  },
  '0.11.0': {
    lines: 655,
    sha256: '1b82257169e9ba47f35f5134d9ae75adad2edcb867ee15c2f18c8f3c3f65d66a',
  },
  '0.12.0-pre': {
    lines: 2,
    sha256: '8d0ed607b018309dd1eebcb9520fa4e54d2604aba1bf5367802ff1cb23771dc9',
  },
  '0.12.0': {
    lines: 664,
    sha256: '81b15e349da74fa3298926dd6d80f8d1d7216d73a2d690ce04b2a8f877f0e72b',
  },
  '0.13.0': {
    lines: 663,
    sha256: 'a75952696ef7853cb4ee0807bde003e36ee777e8afb697b98b6684e124c1a18b',
  },
  '0.14.0': {
    lines: 662,
    sha256: 'a34f1dde0910d3354edee468316d09dcd5a41e7269228b5b51414e899c7929cf',
  },
  '0.15.0': {
    lines: 660,
    sha256: '873a4ac7e110ba9b4a3ee96225e62a15337c3fac0890f9f36945acc36c247516',
  },
  '0.16.0-pre': {
    lines: 11,
    sha256: '597cbaa570f177c892d7d91eb5fc5e31017956ae3bca40b13c2b6988db06fbd6',
  },
  '0.16.0': {
    lines: 675,
    sha256: '334d7795d5d8df2375fc27a905f8543f5b865daa9670199825e2c44b36dbe03e',
  },
};

const manifestOf = (files: FileTree): string[] =>
  files.get(MANIFEST)!.toString().trimEnd().split('\n');

it.each([...GOLDENS])('no golden file of %s is changed, missing or unlisted', (_, files) => {
  expect(checksums(files).sort()).toEqual(manifestOf(files).sort());
});

it('every release has a manifest whose sealed lines are unchanged', () => {
  const found = [...GOLDENS].map(([release, files]) => {
    const lines = manifestOf(files).slice(0, SEALED[release]?.lines);
    return [release, { lines: lines.length, sha256: sha256(`${lines.join('\n')}\n`) }];
  });
  expect(Object.fromEntries(found)).toEqual(SEALED);
});
