/** Windowed counts in a batch run. */
import { hopping, tumbling } from '@ds/streams';
import { ownVersion, runContender } from '../contender.ts';
import { costOfWindows, HOUR_MS, ROWS } from './load.ts';

await runContender(
  {
    name: '@ds/streams',
    version: ownVersion('@ds/streams'),
    configuration: 'runBatch over an array',
  },
  {
    [ROWS.hourly]: costOfWindows(tumbling(HOUR_MS)),
    [ROWS.overlap4]: costOfWindows(hopping(4 * HOUR_MS, HOUR_MS)),
    [ROWS.overlap24]: costOfWindows(hopping(24 * HOUR_MS, HOUR_MS)),
  },
  { warmUpMs: 600, durationMs: 500 },
);
