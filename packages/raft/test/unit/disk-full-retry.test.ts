import { ManualClock } from '@ds/clock/memory';
import { StorageError } from '@ds/storage';
import { expect, it } from 'vitest';
import { OperatorAlerts } from '../../src/driver/monitoring/alerts.ts';
import { DiskFullRetry } from '../../src/driver/storage/disk-full.ts';

it('a full disk raises one alert, regardless of retries and file names', async () => {
  const clock = new ManualClock();
  const told: string[] = [];
  const alerts = new OperatorAlerts({ self: 'a', onProblem: (problem) => told.push(problem) });
  const diskFull = new DiskFullRetry({ clock, alerts });
  let tries = 0;
  const full = () => new StorageError('STORAGE_FULL', `cannot write table-${tries}`);
  const written = diskFull.retry(full(), () => {
    tries += 1;
    if (tries < 5) throw full();
    return 'written';
  });
  while (tries < 5) {
    clock.advance(500);
    await new Promise(setImmediate);
  }
  expect(await written).toBe('written');
  expect(told).toEqual([expect.stringContaining('table-0')]);
  expect(alerts.latest).toBeUndefined();
});
