/**
 * Makes the members compare a plain object that release 0.7.0 has written, and may have left different.
 *
 * Such a state has no checksum, so its member adopts a peer's checksum unverified (state-machine/lineage.ts).
 * Only a hash of the whole state, a *digest*, can then show a difference, so the leader logs an entry that
 * asks for one. A store's digest holds up commands, so that waits for the move to `execute`.
 */
import { RaftNodeHandle } from '../node/open-node.ts';
import type { Checked, Report } from '../peers/peer-protocol.ts';
import { encodeEffect, NO_EFFECT } from '../state-machine/effect.ts';
import type { GuardedMachine } from './guarded-machine.ts';

export interface UpgradeParts {
  readonly node: RaftNodeHandle;
  readonly machine: GuardedMachine;
  /** Whether the state is a plain object, and not a store. */
  readonly isObject: boolean;
}

export class DigestAfterUpgrade {
  readonly #parts: UpgradeParts;
  /** Whether a peer has taken over this member's checksum for a state that its own did not cover. */
  #hasMetPartialChecksum = false;
  #isInFlight = false;

  constructor(parts: UpgradeParts) {
    this.#parts = parts;
  }

  get isNeeded(): boolean {
    const { node, machine, isObject } = this.#parts;
    const isPartial = machine.lineage.origin > 0 || this.#hasMetPartialChecksum;
    return isPartial && isObject && node.status().members.some((id) => id !== node.self);
  }

  /** This member has given `answer` to the check of a peer that sent `report`. */
  noteCheck(report: Report, answer: Checked): void {
    if (report.hasPartialChecksum && answer.sum !== null) this.#hasMetPartialChecksum = true;
  }

  /** Call it on the leader, again if it has failed. */
  propose(): void {
    if (this.#isInFlight) return;
    const effect = { base: NO_EFFECT, id: NO_EFFECT, outcome: new Uint8Array(0), changes: [] };
    this.#isInFlight = true;
    void Promise.allSettled([
      RaftNodeHandle.append(this.#parts.node, encodeEffect({ ...effect, isDigest: true })),
    ]).then(([{ status }]) => {
      this.#isInFlight = false;
      if (status === 'fulfilled') this.#hasMetPartialChecksum = false;
    });
  }
}
