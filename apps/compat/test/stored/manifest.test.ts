/** Golden files are only ever added. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { type FileTree, packedReleases, packPath } from '../packs/pack.ts';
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
};

/** The digest of each packed API report, because a diff does not show what changed in a pack. */
const SEALED_REPORTS: Record<string, string> = {
  '0.1.0': '3f974cc15d3cd20b620071aa861440fecef560f91f4d7616bec72627b1daede5',
  '0.2.0': 'a92b71a6751d720c94c4d35649a3677835938b22f404d3aa6f8fb6e8fe8f9389',
  '0.3.0': 'bc0c1d8969f6ebee0ff47c2b9476cc85929be77f164db8f1b8ada5d5c98f0eb3',
  '0.4.0': 'dd0f3af29339be636b9134453dffe39eeafd90562c463a57abc626a72e886195',
  '0.5.0': 'faf3449500062fd8fd4fb2be25ebdd8224dfd3d85a0a51cc26814ec67637ac7e',
  '0.6.0': 'b8bf53a89a80a9f6744e173277a49b42453bb1990bd1c987f55a381026e2b418',
  '0.7.0': '7170f0a4a10388c8a8ceeb5ef18ce08cf6f0e34dbe64df58b856c624c0b06b46',
  '0.8.0': 'ac605fd87bdcf68100ae96cf605cff43f919db3c5642b597ba5cc46e50a14e50',
  '0.9.0': 'f775d7a8ecf435f7436802aec6348b80cf2dc9e0a86968000ba7b6484e2774ae',
  '0.10.0': '335c35721828449198544dac86b800003230b096db7db5a827a02f55ca4056d3',
  '0.11.0': '52512d3529b919855ceeb75071f6ca90527ebb942d84db00c30f9568c7bbe8c9',
  '0.12.0': '5f7c1bd7f9749964e5590f4ca4a2834a8d1f387368f11657a7910d86365db5b7',
  '0.13.0': '914e0d2d68562ba0f8e6a530dfd0009828d302f5091e13c5c1b0e2e421fae9f9',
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

it('no API report is changed or missing', () => {
  const directory = join(import.meta.dirname, '../api/golden');
  const found = packedReleases(directory).map((release) => [
    release,
    sha256(readFileSync(packPath(directory, release))),
  ]);
  expect(Object.fromEntries(found)).toEqual(SEALED_REPORTS);
});
