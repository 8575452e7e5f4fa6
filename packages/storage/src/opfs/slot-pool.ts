/**
 * Files that are opened in advance, so that creating a file can be synchronous. Each is a *slot*.
 *
 * ```
 * closed ── open ──▶ dirty ── truncate and sync ──▶ spare ── take ──▶ in use ── release ──▶ closed
 * ```
 *
 * Invariant: a spare slot is durably empty. Otherwise a crash could show the bytes of a removed
 * file under the name of its successor.
 */
import { StorageError } from '../errors.ts';
import type { Device, DeviceFile } from './device.ts';

export interface Slot {
  readonly number: number;
  readonly file: DeviceFile;
  /** References from the directory tree, and from open handles. */
  names: number;
  handles: number;
}

export const slotName = (number: number): string => `slot-${number}`;

/** Returns undefined for a file that is not a slot. */
export function slotNumberOf(name: string): number | undefined {
  return /^slot-\d+$/.test(name) ? Number(name.slice('slot-'.length)) : undefined;
}

export class SlotPool {
  readonly #device: Device;
  readonly #spareFiles: number;
  readonly #open = new Map<number, Slot>();
  readonly #spare: Slot[] = [];
  readonly #dirty: Slot[] = [];
  #refilling: Promise<void> | undefined;
  /** Why the last refill fell short. */
  #problem: unknown;
  #isClosed = false;

  constructor(device: Device, spareFiles: number) {
    this.#device = device;
    this.#spareFiles = spareFiles;
  }

  /**
   * Opens the slots that are in use, and returns them. Of the others that exist, it keeps as many
   * as should be spare, and deletes the rest.
   */
  async load(
    used: ReadonlySet<number>,
    existing: readonly number[],
  ): Promise<ReadonlyMap<number, Slot>> {
    const unused = existing.filter((number) => !used.has(number));
    const surplus = unused.splice(this.#spareFiles);
    await allOrFirstError([
      ...[...used].map((number) => this.#openSlot(number)),
      ...unused.map(async (number) => this.#dirty.push(await this.#openSlot(number))),
      ...surplus.map((number) => this.#device.remove(slotName(number))),
    ]);
    // Files that were removed, but not yet emptied, before a crash.
    for (const slot of this.#dirty.splice(0)) {
      if (slot.file.size() > 0) this.#discard(slot);
      else this.#dirty.push(slot);
    }
    await this.refill();
    return this.#open;
  }

  /** @throws {StorageError} `STORAGE_TOO_MANY_FILES`, or the error that keeps the pool empty */
  take(path: string): Slot {
    const slot = this.#spare.shift();
    const cause = this.#problem;
    if (this.#isLow()) void this.refill();
    if (slot !== undefined) return slot;
    if (cause instanceof StorageError) {
      throw new StorageError(cause.code, `cannot create ${path}: ${cause.message}`, {
        path,
        cause,
      });
    }
    throw new StorageError(
      'STORAGE_TOO_MANY_FILES',
      `cannot create ${path}: all ${this.#spareFiles} spare files are taken; await syncDirectory and retry, or raise spareFiles`,
      { path },
    );
  }

  /** Frees the space of a slot that no handle, name or durable table refers to. */
  release(slot: Slot): void {
    this.#discard(slot);
    void this.refill();
  }

  /**
   * Waits for a refill if few slots are spare. Syncs call it: they resolve without a turn of the
   * event loop, so a busy writer could otherwise empty the pool before the host opens a file.
   */
  whenStocked(): Promise<void> | undefined {
    return this.#isLow() ? this.refill() : undefined;
  }

  /** Never rejects. A failure is reported by {@link take}, once it matters. */
  refill(): Promise<void> {
    this.#refilling ??= Promise.resolve().then(() => this.#recycleAndGrow());
    return this.#refilling;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#refilling;
    for (const { file } of this.#open.values()) file.close();
  }

  /** Chromium counts a file's largest size against the quota until its handle is closed. */
  #discard({ number, file }: Slot): void {
    try {
      file.truncate(0);
    } catch (error) {
      // It is truncated again before it becomes spare.
      this.#problem = error;
    }
    file.close();
    this.#open.delete(number);
  }

  #isLow(): boolean {
    return this.#spare.length * 2 <= this.#spareFiles;
  }

  async #recycleAndGrow(): Promise<void> {
    try {
      while (!this.#isClosed && (this.#dirty.length > 0 || this.#spare.length < this.#spareFiles)) {
        const slot = this.#dirty.shift();
        if (slot === undefined) await this.#grow(this.#spareFiles - this.#spare.length);
        else await this.#recycle(slot);
      }
      this.#problem = undefined;
    } catch (error) {
      this.#problem = error;
    }
    // In the same tick as the loop's last check, so that no caller waits for a refill that is over.
    this.#refilling = undefined;
  }

  async #recycle(slot: Slot): Promise<void> {
    const { number, file } = slot;
    try {
      if (file.size() > 0) file.truncate(0);
      // Also if it looks empty, because its truncation may not be durable yet.
      file.datasyncBlocking();
      this.#spare.push(slot);
    } catch (error) {
      // A second sync could succeed without making the truncation durable, so replace the file.
      file.close();
      this.#open.delete(number);
      await this.#device.remove(slotName(number));
      throw error;
    }
  }

  #grow(count: number): Promise<void> {
    const numbers: number[] = [];
    for (let number = 0; numbers.length < count; number += 1) {
      if (!this.#open.has(number)) numbers.push(number);
    }
    // A number may be that of an earlier slot, whose bytes a crash could bring back.
    return allOrFirstError(
      numbers.map(async (each) => this.#dirty.push(await this.#openSlot(each))),
    );
  }

  async #openSlot(number: number): Promise<Slot> {
    const slot = { number, file: await this.#device.open(slotName(number)), names: 0, handles: 0 };
    this.#open.set(number, slot);
    return slot;
  }
}

/** Unlike `Promise.all`, it leaves nothing running, so that every opened file can be closed. */
export async function allOrFirstError(tasks: readonly Promise<unknown>[]): Promise<void> {
  for (const result of await Promise.allSettled(tasks)) {
    if (result.status === 'rejected') throw result.reason;
  }
}
