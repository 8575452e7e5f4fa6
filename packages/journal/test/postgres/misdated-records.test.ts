import { ManualClock } from '@ds/clock/memory';
import { openPostgresJournal } from '@ds/journal/postgres';
import { expect, it, onTestFinished } from 'vitest';
import { describeWithPostgres, startPostgres } from './server.ts';
import { newPool } from './subject.ts';

const HOUR_MS = 3_600_000;

describeWithPostgres('retention by age', () => {
  it("works after the server's clock was ahead, and ignores the client's date", async () => {
    const server = await startPostgres();
    const pool = newPool(server.folder);
    const clock = new ManualClock();
    const journal = await openPostgresJournal({ pool, clock });
    onTestFinished(async () => {
      await journal.close();
      await pool.end();
      await server.stop();
    });
    const append = (stream: string) =>
      journal.append([{ stream, records: [{ type: 'a' }, { type: 'b' }] }]);
    const retain = (stream: string) => journal.retain(stream, { maxAgeMs: HOUR_MS });
    clock.setWall(0);
    await append('dated');
    await pool.query(`UPDATE journal.state SET recorded_at = recorded_at + ${1_000 * HOUR_MS}`);
    await append('misdated');
    expect([await retain('dated'), await retain('misdated')]).toEqual([0, 0]);
    await clock.run(HOUR_MS - 1);
    await append('misdated');
    expect(await retain('misdated')).toBe(0);
    await clock.run(1);
    expect([await retain('dated'), await retain('misdated')]).toEqual([0, 2]);
  });
});
