/** A deletion with `throughPosition` is overtaken by an append, beside a member that ignores that option. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openCluster } from '@ds/cluster';
import { expect, onTestFinished, test, vi } from 'vitest';
import { PREVIOUS_RELEASE } from '../api/releases.ts';
import { freeAddresses } from './addresses.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';

const KEY = 'a secret of more than 32 characters';
const PATIENT = { timeout: 120_000, interval: 50 };

test.skipIf(!hasRelease(PREVIOUS_RELEASE) && process.env.CI !== 'true')(
  'mixed replicas stay equal, and spare the stream once all are upgraded',
  async () => {
    const work = mkdtempSync(join(tmpdir(), 'ds-late-deletions-'));
    onTestFinished(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
    const [checkout, program] = [join(work, 'release'), join(work, 'release', 'member.mjs')];
    extractRelease(PREVIOUS_RELEASE, checkout);
    await bundle(join(import.meta.dirname, 'journal-member.ts'), checkout, program);

    const members = await freeAddresses(['a', 'b']);
    const common = { name: 'mixed', bootstrap: true, members, key: KEY, onProblem: () => {} };
    const optionsOf = (self: string) => ({ ...common, self, directory: join(work, self) });
    const old = fork(program, [JSON.stringify(optionsOf('a'))], { execArgv: [] });
    onTestFinished(() => void old.kill('SIGKILL'));
    const opened = once(old, 'message');
    await using b = await openCluster(optionsOf('b'));
    await opened;

    const streams: string[] = [];
    /** Resolves with 0 if the deletion has erased the second record, and otherwise with 1 or 2. */
    async function race(): Promise<number> {
      const stream = `race-${streams.length}`;
      streams.push(stream);
      const append = () => b.journal.append([{ stream, records: [{ type: 'noted' }] }]);
      const { position } = await append();
      await Promise.all([b.journal.deleteStream(stream, { throughPosition: position }), append()]);
      return b.journal.head(stream);
    }

    const heads: number[] = [];
    while (heads.length < 20) heads.push(await race());
    old.send(streams);
    expect((await once(old, 'message'))[0]).toEqual(heads);
    await vi.waitFor(async () => expect(await race()).toBe(0), PATIENT);

    old.kill('SIGKILL');
    await once(old, 'close');
    await using _upgraded = await openCluster(optionsOf('a'));
    const raceOften = async () => {
      for (let count = 0; count < 20; count += 1) expect(await race()).not.toBe(0);
    };
    await vi.waitFor(raceOften, PATIENT);
  },
);
