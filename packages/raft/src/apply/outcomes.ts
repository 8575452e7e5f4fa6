/**
 * The state machine's part in `apply`: it keeps the hash of each command's outcome.
 *
 * A hash is added to the checksum, which members compare with each other (state-machine/lineage.ts), and to the
 * first runs, with which this member compares its own replay after a crash (first-runs.ts).
 *
 * Invariant: a state that is known to be wrong becomes durable only after the record that says so.
 */
import type { FileSystem } from '@ds/storage';
import type { Lineage } from '../state-machine/lineage.ts';
import { codeOf } from './code.ts';
import { FirstRuns } from './first-runs.ts';
import { REFUSED_HASH, RESTARTED_HASH } from './outcome-hash.ts';

/** A member's options that concern outcomes. */
export interface OutcomeOptions {
  readonly apply?: unknown;
  readonly applyVersion?: string | undefined;
  readonly acceptNewOutcomes?: boolean | undefined;
}

export function openOutcomes(
  fileSystem: FileSystem,
  directory: string,
  { apply, applyVersion, acceptNewOutcomes }: OutcomeOptions,
): Outcomes {
  const code = codeOf(apply, applyVersion);
  return new Outcomes(new FirstRuns(fileSystem, directory, code, acceptNewOutcomes === true));
}

export class Outcomes {
  readonly firstRuns: FirstRuns;
  /** A sync reports no later index, so that the log keeps what a repair will replay. */
  pinnedIndex: number = Number.POSITIVE_INFINITY;

  /** Called with the last index of a batch, before its first runs are stored. */
  onBatch: ((index: number) => void) | undefined;
  /** Called for the first replay that differs from the first run. */
  onNewOutcome: ((index: number) => void) | undefined;
  /** Called when the checksum has restarted from a digest. */
  onDigest: (() => void) | undefined;

  constructor(firstRuns: FirstRuns) {
    this.firstRuns = firstRuns;
  }

  /**
   * Keeps the outcome of the command at `index`. Returns false instead if other code has given it
   * another. The machine must then undo the command, so that the former code can continue from there.
   * @param changes the hash of what the command has changed; undefined if it was refused
   */
  record(lineage: Lineage, index: number, changes: number | undefined): boolean {
    const { firstRuns } = this;
    const hash = changes ?? REFUSED_HASH;
    if ((firstRuns.expected(index) ?? hash) !== hash) {
      if (firstRuns.isBinding) return false;
      firstRuns.disown();
      firstRuns.keep(0, index - 1);
      this.onNewOutcome?.(index);
    }

    lineage.add(index, hash);
    firstRuns.add(index, hash);
    return true;
  }

  /** No member vouches for a new digest, not even the leader, until the members have compared theirs. */
  restartChecksum(lineage: Lineage, index: number, digest: number): void {
    const { firstRuns } = this;
    lineage.restart(index, digest);
    firstRuns.add(index, RESTARTED_HASH);
    if ((firstRuns.vouched ?? 0) < index) firstRuns.vouched = 0;
    this.onDigest?.();
  }

  /** Stores the outcomes of the batch that ends at `index`. Call it before any of them is answered. */
  finishBatch(index: number): void {
    this.onBatch?.(index);
    this.firstRuns.flush();
  }

  /** Call it before the state on which the outcomes were computed is replaced. */
  forget(): void {
    this.firstRuns.vouched = 0;
    this.firstRuns.isWrong = false;
    this.firstRuns.keep(0, 0);
  }

  /** Syncs the outcomes and the state. Resolves with the index up to which the log may be compacted. */
  async syncWith(syncState: () => Promise<number>): Promise<number> {
    const { firstRuns } = this;
    if (firstRuns.vouched === 0) await firstRuns.sync();
    const durable = await syncState();
    firstRuns.keep(durable + 1);
    await firstRuns.sync();
    return Math.min(durable, this.pinnedIndex);
  }

  /** Syncs and closes the outcomes and the state. */
  async closeWith(closeState: () => Promise<void>, lineage: Lineage): Promise<void> {
    const { firstRuns } = this;
    try {
      if (firstRuns.vouched === 0) await firstRuns.sync();
      await closeState();
      if (lineage.lastCommand > 0) firstRuns.flush(true);
      await firstRuns.sync();
    } finally {
      this.close();
    }
  }

  close(): void {
    this.firstRuns.close();
  }
}
