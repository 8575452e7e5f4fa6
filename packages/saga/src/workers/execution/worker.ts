import type { Clock } from '@ds/clock';
import { titleOf } from '../../definition/outline.ts';
import type { Definition } from '../../definition/steps.ts';
import type { Ownership } from '../../run/ownership.ts';
import type { Definitions } from '../../store/definitions.ts';
import type { HistoryStore } from '../../store/history-store.ts';
import type { RunIndex } from '../../store/run-index.ts';
import type { StoredLines } from '../lines/stored-lines.ts';
import type { Throttles } from '../throttles/throttles.ts';
import type { RunDriver } from './run-driver.ts';

/** What the parts of a worker have in common. executor.ts assembles it. */
export interface Worker<Tx> {
  readonly clock: Clock;
  readonly random: () => number;
  readonly histories: HistoryStore<Tx>;
  readonly index: RunIndex<Tx>;
  readonly definitions: Definitions;
  readonly ownership: Ownership;
  /** Whether other workers may share the journal. */
  readonly isShared: boolean;
  /** Undefined for an index without lines. */
  readonly lines: StoredLines<Tx> | undefined;
  readonly throttles: Throttles<Tx>;
  /** The sagas in memory. */
  readonly runs: RunDriver<Tx>;
}

/**
 * Whether this worker or another live one has the definition. A closing worker counts: it may still be
 * running a step, and most often it is only restarting. If its code counted as gone, `abandon` would end
 * a healthy saga, and `retry` would refuse a parked one.
 */
export function canRun(
  { definitions, ownership }: Pick<Worker<unknown>, 'definitions' | 'ownership'>,
  definition: Pick<Definition, 'name' | 'version'>,
): boolean {
  if (definitions.has(definition.name, definition.version)) return true;
  return ownership.isCodeLive?.(titleOf(definition)) === true;
}
