/** Runs the procedures of Raft's manual on the tutorial's servers, which begin on the previous release. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify, stripVTControlCharacters } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

const RELEASE = PREVIOUS_RELEASE;
const MEMBERS = ['a', 'b', 'c'];
const LIBRARIES = ['@ds/raft', '@ds/transport-ws', '@ds/storage/node'];
const page = (name: string) => fs.readFileSync(join(ROOT, 'packages/raft/docs', name), 'utf8');

/** A folder with the manual's files, and addresses of its own. All sites share the key. */
async function createSite(cwd: string) {
  fs.mkdirSync(cwd);
  const peers = await freeAddresses(MEMBERS);
  const manual = page('tutorial.md') + page('runbook.md');
  for (const [, name, code] of manual.matchAll(/^```js\r?\n\/\/ (\S+)\r?\n(.*?)^```/gms)) {
    const adapted = code!
      .replaceAll(/'@ds\/.*'/g, "'./library.mjs'")
      .replaceAll('10_000', '100_000')
      // Nothing calls the operator's port here.
      .replace('port + 1_000', '0')
      .replace(/peers = .*/, `peers = ${JSON.stringify(peers)};`);
    fs.writeFileSync(join(cwd, name!), adapted);
  }

  const options = { cwd, env: { ...process.env, CLUSTER_KEY: 'ab'.repeat(32) } };
  const node = (line: string) => promisify(execFile)(process.execPath, line.split(' '), options);
  const servers: ChildProcess[] = [];
  const stop = () =>
    Promise.all(servers.splice(0).map((each) => each.kill('SIGKILL') && once(each, 'exit')));
  onTestFinished(async () => void (await stop()));

  return {
    node,
    stop,
    path: (name: string) => join(cwd, name),
    increment: async () =>
      Number.parseInt(stripVTControlCharacters((await node('client.mjs')).stdout), 10),
    start(library: string, ids = MEMBERS, flags: string[] = []) {
      fs.copyFileSync(library, join(cwd, 'library.mjs'));
      for (const id of ids) {
        const args = ['server.mjs', id, new URL(peers[id]!).port, ...flags];
        servers.push(spawn(process.execPath, args, { ...options, stdio: 'ignore' }));
      }
    },
    /** Runs the commands of a section of the runbook, for a group without a ring. */
    async follow(heading: string) {
      const section = page('runbook.md')
        .split('\n## ')
        .find((each) => each.startsWith(heading))!
        .replaceAll(/^```sh only=ring.*?^```/gms, '');
      for (const [, line] of section.matchAll(/^npx ds-raft (.*)/gm))
        await node(`../bin.mjs ${line}`);
    },
  };
}

test.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')(
  `a group of ${RELEASE} is backed up, cloned and restored as the manual says`,
  { timeout: 300_000 },
  async () => {
    const work = fs.mkdtempSync(join(tmpdir(), 'ds-raft-backup-'));
    onTestFinished(() => fs.rmSync(work, { recursive: true, force: true }));
    const entry = join(work, 'entry.mjs');
    const [previous, current] = [join(work, 'previous.mjs'), join(work, 'current.mjs')];
    fs.writeFileSync(entry, LIBRARIES.map((name) => `export * from '${name}';`).join('\n'));
    extractRelease(RELEASE, join(work, 'release'));
    await bundle(entry, join(work, 'release'), previous);
    await bundle(entry, ROOT, current);
    await bundle(join(ROOT, 'packages/raft/src/bin.ts'), ROOT, join(work, 'bin.mjs'));

    const production = await createSite(join(work, 'production'));
    production.start(previous, MEMBERS, ['--init']);
    expect(await production.increment()).toBe(1);
    const staging = await createSite(join(work, 'staging'));
    fs.symlinkSync('../staging/nightly.backup', production.path('nightly.backup'));
    await production.follow('Take a backup');

    await staging.follow('Restore a backup');
    staging.start(previous, ['a', 'b']);
    expect([await staging.increment(), await production.increment()]).toEqual([2, 2]);
    await Promise.all([staging.stop(), production.stop()]);

    await expect(production.follow('Restore a backup')).rejects.toMatchObject({
      code: 1,
      stderr: expect.stringContaining('is not empty'),
    });
    await expect(production.node('../bin.mjs restore nightly.backup new')).rejects.toMatchObject({
      code: 2,
      stderr: expect.stringContaining('--self is required'),
    });
    fs.rmSync(production.path('data'), { recursive: true });
    await production.follow('Restore a backup');
    production.start(current, ['a', 'b']);
    expect(await production.increment()).toBe(2);
    await production.stop();

    // Only a cold copy of `a` is left.
    fs.rmSync(production.path('data/b'), { recursive: true });
    await production.node('force.mjs a data/a');
    production.start(current, ['a', 'b']);
    expect(await production.increment()).toBe(3);
  },
);
