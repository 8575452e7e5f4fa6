/** No application sees a store before its restore has ended, whatever interrupts that. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { hasRelease } from './bundle.ts';
import { type Kit, PATIENT, prepare, RELEASE, Site } from './restore-ledger.ts';

const LONG = { timeout: 300_000 };

describe.skipIf(!hasRelease(RELEASE) && process.env.CI !== 'true')('restore-cluster', () => {
  let kit: Kit;
  beforeAll(async () => {
    kit = await prepare(mkdtempSync(join(tmpdir(), 'ds-restore-ledger-')));
  }, LONG.timeout);
  afterAll(() => rmSync(kit.root, { recursive: true, force: true }));

  it('continues after each kill, and the ledger is exact', LONG, async () => {
    await using site = await Site.create(kit);
    const expectRefusal = async (text: string, given = {}) => {
      expect(await site.restore(given), site.stderr).toBe(2);
      expect(site.stderr).toContain(text);
    };
    await expectRefusal('must name the voters of the settings', { members: 'a,b,x' });

    await site.startApplications(kit.released);
    await site.killAfter('loading the state');
    await site.killAfter('creating a store');
    await expectRefusal('restore of another backup', { backup: kit.otherBackup });
    await site.killAfter('finishing a store');
    expect(await site.restore(), site.stderr).toBe(0);
    expect(site.stderr).toContain('waiting for a majority of a, b, c');
    await expectRefusal('already holds member data');

    await site.start('a');
    await site.expectExact();
  });

  it(`outlasts rival copies, and leaves nothing held if ${RELEASE} finishes`, LONG, async () => {
    await using site = await Site.create(kit);
    const rivals = await site.startRivals();
    const killed = site.killAfter('writing a page');
    await vi.waitFor(() => expect(site.stderr).toMatch(/belongs to another installation/), PATIENT);
    await rivals[Symbol.asyncDispose]();
    await site.startApplications();
    await killed;
    await site.finishWithRelease();

    await site.start('a');
    await site.startApplications();
    await site.expectExact();
  });
});
