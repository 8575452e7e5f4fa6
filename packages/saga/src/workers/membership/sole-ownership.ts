/** Ownership in an embedded store, which only one worker has open at a time. */

import type { Shutdown } from '@ds/internal';
import { NOTHING_INTERRUPTED } from '../../core/history.ts';
import type { Ownership } from '../../run/ownership.ts';
import type { HistoryStore } from '../../store/history-store.ts';
import type { WorkerLiveness } from './worker-liveness.ts';

export class SoleOwnership<Tx> implements Ownership {
  name = '';
  readonly peers: WorkerLiveness['peers'] = [];
  readonly #histories: HistoryStore<Tx>;
  readonly #newName: () => Promise<string>;
  /** The time of the previous worker's last record. */
  #formerEndMs = 0;
  #formerIdle: string | undefined;

  constructor(histories: HistoryStore<Tx>, newName: () => Promise<string>) {
    this.#histories = histories;
    this.#newName = newName;
  }

  async join(): Promise<void> {
    this.#formerEndMs = (await this.#histories.last())?.recordedAt ?? 0;
    this.#formerIdle = await this.#histories.lastIdle();
    this.name = await this.#newName();
  }

  currentOwnerOf(): undefined {}

  holdsLease(): boolean {
    return true;
  }

  openWorkersWith(): readonly string[] {
    return [];
  }

  isLongGone(): boolean {
    return true;
  }

  notificationFor(): undefined {}

  /** A step that was due later never started, so it has not used up an attempt. */
  ranUntilMs(owner: string | undefined): number {
    return owner === this.#formerIdle ? NOTHING_INTERRUPTED : this.#formerEndMs;
  }

  async close(isCutOff: boolean, shutdown: Shutdown): Promise<void> {
    if (isCutOff || this.name === '' || shutdown.aborted.aborted) return;
    // If this fails, the next worker counts the steps that were due as interrupted.
    await shutdown.waitUnlessAborted(this.#histories.leaveIdle(this.name).catch(() => {}));
  }
}
