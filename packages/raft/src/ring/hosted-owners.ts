/** The caches and limiters that own keys on this node, as its ring knows them: through its `view`. */
import type { HostedOwner, ViewHost } from '@ds/internal';

export class HostedOwners implements ViewHost {
  firstEpoch: number | undefined;
  readonly #owners = new Set<HostedOwner>();
  #isStopped = false;

  get isEmpty(): boolean {
    return this.#owners.size === 0;
  }

  add(owner: HostedOwner): (() => void) | undefined {
    if (this.#isStopped) return undefined;
    this.#owners.add(owner);
    return () => void this.#owners.delete(owner);
  }

  confirmed(epoch: number): void {
    this.firstEpoch ??= epoch;
    for (const owner of this.#owners) owner.onView();
  }

  stop(): void {
    this.#isStopped = true;
    for (const owner of this.#owners) owner.onStop();
    this.#owners.clear();
  }
}
