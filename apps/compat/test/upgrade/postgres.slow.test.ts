/** Processes of the previous release and of this one share PostgreSQL tables, across a server restart. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eachRecord } from '@ds/journal';
import { Bookmark, textKv } from '@ds/kv';
import pg from 'pg';
import { expect, it, onTestFinished, vi } from 'vitest';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { PREVIOUS_RELEASE as RELEASE } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from './bundle.ts';
import * as current from './postgres-stores.ts';

describeWithPostgres(`beside release ${RELEASE} on PostgreSQL`, () => {
  it.runIf(hasRelease(RELEASE))('both read every write, and bookmarks stay valid', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'ds-upgrade-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const [checkout, file] = [join(folder, 'release'), join(folder, 'stores.mjs')];
    extractRelease(RELEASE, checkout);
    await bundle(join(import.meta.dirname, 'postgres-stores.ts'), checkout, file);
    const released = (await import(file)) as typeof current;
    const server = await startPostgres();
    const pool = new pg.Pool({ host: server.folder, user: 'postgres' });
    onTestFinished(() => pool.end().then(() => server.stop()));

    const open = async (version: typeof current) => ({
      journal: await version.openPostgresJournal({ pool }),
      kv: textKv(await version.openPostgresKv({ pool, schema: 'kv' })),
    });
    const [old, upgraded] = [await open(released), await open(current)];
    const bookmark = new Bookmark();
    const positions: number[] = [];
    const write = async (by: typeof old): Promise<void> => {
      const expectedVersion = positions.length;
      const records = [{ type: 'noted' }];
      positions.push(
        (await by.journal.append([{ stream: 'a', expectedVersion, records }])).position,
      );
      await by.kv.put('a', `${positions.length}`, by === old ? {} : { bookmark });
    };
    for (const by of [old, upgraded, old, old, upgraded, upgraded]) await write(by);
    await server.crash();
    await vi.waitUntil(() => pool.idleCount === 0, 60_000);
    for (const by of [old, upgraded, old, old, upgraded, upgraded, old]) await write(by);

    for (const { journal } of [old, upgraded]) {
      for (const [at, after] of positions.entries()) {
        const found: number[] = [];
        for await (const { position } of eachRecord(journal.read({ after }))) found.push(position);
        expect(found).toEqual(positions.slice(at + 1));
      }
    }
    expect(await old.kv.get('a')).toMatchObject({ value: '13' });
    expect(await upgraded.kv.get('a', { bookmark })).toMatchObject({ value: '13' });
    await Promise.all([old, upgraded].flatMap(({ journal, kv }) => [journal.close(), kv.close()]));
  });
});
