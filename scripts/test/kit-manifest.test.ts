import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  APP,
  commands,
  entryPoints,
  kitManifestFields,
  kitMembers,
} from '../build/kit-contents.mjs';
import { projectDependencies } from '../checks/project-dependencies.mjs';
import { publicPackages, ROOT, readJson } from '../setup/workspace.mjs';

describe('the root package.json, as the manifest of @ds/kit,', () => {
  const root = readJson(join(ROOT, 'package.json'));

  it.each(Object.entries(kitManifestFields()))('has the %s of all packages', (field, expected) => {
    expect(root[field]).toEqual(expected);
  });

  it('has the version of all packages', () => {
    const versions = new Set(publicPackages().map(({ manifest }) => manifest.version));
    expect([...versions], 'run npm run bump').toEqual([root.version]);
  });

  it('pins the version that each package pins', () => {
    for (const { manifest } of kitMembers()) {
      const pinned = Object.entries(manifest.dependencies ?? {});
      const thirdParty = pinned.filter(([name]) => !name.startsWith('@ds/'));
      expect(root.dependencies, manifest.name).toMatchObject(Object.fromEntries(thirdParty));
    }
    const { preact, uplot, vite } = APP!.manifest.devDependencies;
    expect(root.devDependencies, 'the dashboard').toMatchObject({ preact, uplot, vite });
  });

  it('has a source file for each entry point and command', () => {
    expect([...entryPoints().keys()]).toEqual(expect.arrayContaining(['raft', 'raft/memory']));
    expect([...commands().keys()]).toEqual(expect.arrayContaining(['dskv', 'dskv-server']));
    const files = [...entryPoints().values(), ...commands().values()];
    expect(files.filter((file) => !existsSync(file))).toEqual([]);
  });
});

describe('a project that follows an install command', () => {
  const member = (name: string, more: object): { manifest: Record<string, unknown> } => ({
    manifest: { name: `@ds/${name}`, ...more },
  });
  const transport = member('transport', { dependencies: { '@ds/clock': 'workspace:*' } });
  const dependencies = { '@ds/transport': 'workspace:*', ws: '8.0.0' };
  const raft = member('raft', { dependencies, devDependencies: { left: '1.2.3' } });
  const packages = [member('clock', {}), transport, raft];
  const files = new Map(packages.map(({ manifest }) => [manifest.name, `${manifest.name}.tgz`]));

  it('gets the tarballs of all transitive @ds dependencies, and no other package', () => {
    expect(projectDependencies(raft, ['@ds/raft'], packages, files)).toEqual({
      '@ds/raft': 'file:@ds/raft.tgz',
      '@ds/transport': 'file:@ds/transport.tgz',
      '@ds/clock': 'file:@ds/clock.tgz',
    });
  });

  it('gets third-party packages in the version that a manifest pins', () => {
    expect(projectDependencies(raft, ['@ds/clock', 'left'], packages, files)).toMatchObject({
      left: '1.2.3',
    });
    expect(() => projectDependencies(raft, ['right'], packages, files)).toThrow(/pins no version/);
  });
});
