/** Plants bugs in the engines of this repository, and has the patches for the log that they share. */
import type { Edit } from '@ds/internal/planted';
import type { CaughtBug, SoakOptions } from '@ds/sim';
import { findEngineBug, type PlantedEngine } from '@ds/sim/engines';

export const LOG_CHECKSUMS_IGNORED: Edit = {
  file: 'packages/storage/src/engine/file-header.ts',
  find: 'stored === computed',
  replace: 'true',
};

export const STALE_RECORDS_REPLAYED: Edit = {
  file: 'packages/storage/src/engine/record-log.ts',
  find: 'recordNumber === logNumber >>> 0 && firstSequence === next',
  replace: 'true',
};

export interface EngineBugs<Bug> {
  readonly bugs: Readonly<Record<string, Bug>>;
  /** Loads the engine with the bug, and the same engine without it. */
  plant(bug: Bug): Promise<PlantedEngine>;
}

/** Injects faults until each bug shows. The engine without the bug must pass the same faults. */
export async function findBugs<Bug>(
  { bugs, plant }: EngineBugs<Bug>,
  options: SoakOptions,
): Promise<{ bugs: CaughtBug[] }> {
  const caught: CaughtBug[] = [];
  for (const [name, bug] of Object.entries(bugs)) {
    caught.push(await findEngineBug(name, await plant(bug), options));
  }
  return { bugs: caught };
}
