/**
 * Lints each tarball as it would be published: publint reads the manifest and the files it names,
 * and attw resolves the types as ESM and CommonJS importers would.
 */
import { readFileSync } from 'node:fs';
import { publint } from 'publint';
import { formatMessage } from 'publint/utils';
import { beforeAll, describe, expect, it } from 'vitest';
import { packTarballs } from '../../build/tarballs.mjs';
import { publicPackages, ROOT, tool } from '../../setup/workspace.mjs';
import { node, TIMEOUT_MS, temporaryDirectory } from './project.ts';

const ATTW = tool('@arethetypeswrong/cli', 'dist/index.js');
const manifests = publicPackages().map(({ manifest }) => manifest);
const folder = temporaryDirectory();
let tarballs: Map<string, string>;

beforeAll(async () => {
  const names = manifests.map(({ name }) => name);
  tarballs = await packTarballs(names, folder, { forRegistry: true });
}, TIMEOUT_MS);

for (const manifest of manifests) {
  describe(`the tarball of ${manifest.name}`, { timeout: TIMEOUT_MS }, () => {
    it('passes publint', async () => {
      const tarball = new Uint8Array(readFileSync(tarballs.get(manifest.name)!)).buffer;
      const { messages } = await publint({ pack: { tarball }, strict: true });
      expect(messages.map((each) => formatMessage(each, manifest, { color: false }))).toEqual([]);
    });

    it('passes attw', async () => {
      const flags = ['--profile', 'node16', '--no-emoji', '--format', 'ascii'];
      await node(ROOT, ATTW, tarballs.get(manifest.name)!, ...flags);
    });
  });
}
