/** The baseline for an hourly count: a loop without watermarks, checks or composite keys. */
import { runContender } from '../contender.ts';
import { costOf, HOUR_MS, ROWS, records } from './load.ts';

function count(): number {
  const hours = new Map<number, Map<string, number>>();
  for (const { value } of records) {
    const hour = Math.floor(value.time / HOUR_MS);
    let counts = hours.get(hour);
    if (counts === undefined) {
      counts = new Map();
      hours.set(hour, counts);
    }
    counts.set(value.origin, (counts.get(value.origin) ?? 0) + 1);
  }
  let total = 0;
  for (const counts of hours.values()) for (const each of counts.values()) total += each;
  return total;
}

await runContender(
  { name: 'plain loop', version: process.version, configuration: 'a Map of counts per hour' },
  { [ROWS.hourly]: costOf(1, count) },
  { warmUpMs: 600, durationMs: 500 },
);
