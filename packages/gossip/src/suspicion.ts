/**
 * The time that a suspect has to refute its accusation before it is declared dead. With Lifeguard,
 * the timeout starts long, and shrinks with each independent accuser.
 */
import type { NodeId } from '@ds/transport';
import { CONFIRMATIONS, type GossipSettings, suspicionMs } from './settings.ts';

export class Suspicion {
  expiresAt: number;
  readonly #startedAt: number;
  readonly #accusers: Set<NodeId>;
  readonly #settings: GossipSettings;

  constructor(now: number, accuser: NodeId | null, settings: GossipSettings, clusterSize: number) {
    this.#startedAt = now;
    this.#accusers = new Set(accuser === null ? [] : [accuser]);
    this.#settings = settings;
    this.expiresAt = now + suspicionMs(settings, clusterSize, 0);
  }

  /** Returns whether the accuser counts as a further confirmation. */
  confirm(accuser: NodeId | null, clusterSize: number): boolean {
    const accusers = this.#accusers;
    if (!this.#settings.lifeguard || accuser === null) return false;
    if (accusers.size > CONFIRMATIONS || accusers.has(accuser)) return false;
    accusers.add(accuser);
    this.expiresAt = this.#startedAt + suspicionMs(this.#settings, clusterSize, accusers.size - 1);
    return true;
  }
}
