/** Generates a week: the day of each event, and its time within that day. Events of one day overlap. */
import { drawInteger, drawOne } from '@ds/sim';
import type { Release } from './later-rules.ts';

const DAYS = 7;
/** The events and the visits of a day begin within this time. */
export const BUSY_MS = 5_000;

export type Step =
  | { kind: 'deploy'; release: Release; nodes: number }
  | { kind: 'nearLimit'; number: number }
  | { kind: 'flood' | 'killNode' | 'killWeb' | 'replaceNode' | 'loseDisk' | 'backup' | 'restore' };

export type Day = (Step & { atMs: number })[];

/** Each has a rollback, and ends with release 3. */
const DEPLOYS: readonly (readonly Release[])[] = [
  [2, 1, 3],
  [2, 1, 2, 3],
  [2, 3, 2, 3],
  [2, 3, 1, 3],
];

export function drawWeek(random: () => number, nearLimits: number): Day[] {
  const days = Array.from({ length: DAYS }, (): Day => []);
  const drawDay = (): number => drawInteger(random, 0, DAYS - 1);
  const add = (day: number, step: Step, atMs = BUSY_MS * random()): void =>
    void days[day]!.push({ ...step, atMs });

  // The first deploy comes early, and no day has two. A deploy may stop after a canary, except the last.
  const releases = drawOne(random, DEPLOYS);
  const deployDays = new Set([drawInteger(random, 0, 1)]);
  while (deployDays.size < releases.length) deployDays.add(drawDay());
  for (const [n, day] of [...deployDays].sort().entries()) {
    const isCanary = n < releases.length - 1 && releases[n]! > (releases[n - 1] ?? 1);
    const nodes = isCanary ? drawOne(random, [1, 2, Infinity, Infinity]) : Infinity;
    add(day, { kind: 'deploy', release: releases[n]!, nodes });
  }

  // The backup is taken during a flood, so that it has checkouts at every step.
  const backupDay = drawDay();
  const floodMs = (BUSY_MS / 2) * random();
  add(backupDay, { kind: 'flood' }, floodMs);
  add(backupDay, { kind: 'backup' }, floodMs + (BUSY_MS / 2) * random());
  const restoreDay = Math.min(DAYS - 1, backupDay + drawInteger(random, 0, 2));
  add(restoreDay, { kind: 'restore' }, BUSY_MS * (1 + random() / 2));

  // A restore bootstraps a new ring, so no node is joining meanwhile.
  const replaceDay = (restoreDay + drawInteger(random, 1, DAYS - 1)) % DAYS;
  add(replaceDay, { kind: drawOne(random, ['replaceNode', 'loseDisk']) });
  for (const kind of ['killNode', 'killNode', 'killWeb'] as const) add(drawDay(), { kind });
  for (let number = 0; number < nearLimits; number += 1) {
    add(drawInteger(random, 1, DAYS - 1), { kind: 'nearLimit', number });
  }

  // A crash excuses waiting, so the other flood comes on a day without one, and at best with a deploy.
  const crashes = ['killNode', 'loseDisk', 'restore'];
  const calmDays = [...days.keys()].filter(
    (n) => !days[n]!.some((it) => crashes.includes(it.kind)),
  );
  const calmDeployDays = calmDays.filter((day) => deployDays.has(day));
  const floodDay = drawOne(random, calmDeployDays.length > 0 ? calmDeployDays : calmDays);
  add(floodDay, { kind: 'flood' }, (BUSY_MS / 4) * random());
  return days;
}
