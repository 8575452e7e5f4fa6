/** The baseline for overlapping windows: hourly tumbling windows over the same events. */
import { tumbling } from '@ds/streams';
import { ownVersion, runContender } from '../contender.ts';
import { costOfWindows, HOUR_MS, ROWS } from './load.ts';

const cost = costOfWindows(tumbling(HOUR_MS));
await runContender(
  { name: 'tumbling windows', version: ownVersion('@ds/streams'), configuration: 'one hour' },
  { [ROWS.overlap4]: cost, [ROWS.overlap24]: cost },
  { warmUpMs: 600, durationMs: 500 },
);
