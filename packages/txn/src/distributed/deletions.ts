/**
 * Lets a validation detect that a key was deleted.
 *
 * An absent key has no version, so two reads that both find it absent do not prove that it was
 * absent in between: it could have been created and deleted. Therefore a transaction that deletes a
 * key first changes the version of the reserved key `DELETIONS`, while the key still exists. If two
 * reads find a key absent, and `DELETIONS` is unchanged from before the first to after the second,
 * then the key was absent throughout.
 *
 * If the shard of `DELETIONS` is down, the transaction leaves a tombstone instead of deleting the
 * key. A tombstone has a version. Removing it later is a deletion, and is announced like any other.
 */
import { sleep } from '@ds/clock';
import { eitherSignal } from '@ds/internal';
import type { Version } from '@ds/kv';
import { bytesOfKey, type Key, keyOfBytes } from '../keys.ts';
import type { Context } from './context.ts';
import { DELETIONS } from './format.ts';
import type { Intents } from './intents.ts';
import { inParallel, plainStep } from './store.ts';

export const DELETIONS_KEY: Uint8Array = /* @__PURE__ */ bytesOfKey(DELETIONS);
/** `recover` removes the tombstones beyond this number. */
const MAX_REMEMBERED = 10_000;

export class Deletions {
  readonly #context: Context;
  readonly #intents: Intents;
  readonly #tombstones = new Map<Key, Version>();
  #isSweeping = false;

  constructor(context: Context, intents: Intents) {
    this.#context = context;
    this.#intents = intents;
    intents.onTombstone = (key, version) => this.remember(key, version);
  }

  async version(signal: AbortSignal): Promise<Version | undefined> {
    return (await this.#context.store.get(DELETIONS_KEY, signal))?.version;
  }

  /**
   * Changes the version of `DELETIONS`. If the conditional write fails, another writer has just
   * changed the version, which serves equally well.
   */
  async announce(signal: AbortSignal): Promise<void> {
    const { store, newId } = this.#context;
    // In old data, the key may hold the intent of a dead coordinator.
    const { version } = await this.#intents.read(DELETIONS_KEY, signal);
    await store.swap(plainStep(DELETIONS_KEY, bytesOfKey(newId()), version), signal);
  }

  async remove(tombstones: readonly [Key, Version][], signal: AbortSignal): Promise<void> {
    if (tombstones.length === 0) return;
    await this.announce(signal);
    await inParallel(tombstones, async ([key, version]) => {
      await this.#context.store.swap(plainStep(bytesOfKey(key), undefined, version), signal);
      if (this.#tombstones.get(key) === version) this.#tombstones.delete(key);
    });
  }

  /** Removes a tombstone in the background, as soon as the deletion can be announced. */
  remember(key: Uint8Array, version: Version): void {
    if (this.#tombstones.size < MAX_REMEMBERED) this.#tombstones.set(keyOfBytes(key), version);
    if (!this.#isSweeping) void this.#sweep();
  }

  async #sweep(): Promise<void> {
    const { settings, recoveryMs, closing, cleanUp } = this.#context;
    this.#isSweeping = true;
    while (this.#tombstones.size > 0 && !closing.aborted) {
      // Only `close` ends the pause early.
      await sleep(settings.clock, recoveryMs / 4, closing).catch(() => {});
      if (closing.aborted) break;
      await cleanUp(undefined, (limit) =>
        this.remove([...this.#tombstones], eitherSignal(limit, closing)),
      );
    }
    this.#isSweeping = false;
  }
}
