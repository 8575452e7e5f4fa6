/**
 * A file on the simulated disk: its visible bytes, its durable bytes, and the pending changes
 * between the two.
 *
 * Invariant: applying the pending changes in order to the durable bytes gives the visible bytes.
 * The exceptions are failed syncs and misdirected writes, which leave visible data that no sync
 * will make durable.
 *
 * A write that survives a power loss may be torn: cut at any byte, applied to only some sectors, or
 * reduced to a size change that exposes zeros or stale bytes of deleted files.
 *
 * Cost: a write is copied twice; a sync is linear in the bytes written since the previous one.
 */
import { drawChance, drawInteger, type Random } from '../kernel/random.ts';
import { drawSurvivors, type FreedSpace, type Survival } from './crash-model.ts';

const SECTOR_BYTES = 512;

type FileChange =
  | { readonly kind: 'write'; readonly position: number; readonly data: Uint8Array }
  | { readonly kind: 'resize'; readonly size: number };

/** A growable byte array. Only written bytes are allocated, so preallocation costs no memory. */
class Bytes {
  size = 0;
  // Bytes past the end of the buffer, or past `size` within it, are zero.
  #buffer = new Uint8Array(0);

  write(position: number, data: Uint8Array): void {
    const end = position + data.length;
    if (end > this.size) this.size = end;
    if (data.length === 0) return;
    if (end > this.#buffer.length) {
      const grown = new Uint8Array(Math.max(end, this.#buffer.length * 2, 256));
      grown.set(this.#buffer);
      this.#buffer = grown;
    }
    this.#buffer.set(data, position);
  }

  resize(size: number): void {
    if (size < this.size) this.#buffer.fill(0, size, this.size);
    this.size = size;
  }

  read(position: number, target: Uint8Array): number {
    const length = Math.max(0, Math.min(target.length, this.size - position));
    const found = this.#buffer.subarray(position, position + length);
    target.set(found);
    target.fill(0, found.length, length);
    return length;
  }

  flipBit(position: number, bit: number): void {
    if (position >= this.size) return;
    this.write(position, Uint8Array.of((this.#buffer[position] ?? 0) ^ (1 << bit)));
  }

  clone(): Bytes {
    const copy = new Bytes();
    copy.#buffer = this.#buffer.slice(0, this.size);
    copy.size = this.size;
    return copy;
  }
}

/** The contents of one file, shared by all its hard links (an inode). */
export class FileImage {
  #current = new Bytes();
  #durable = new Bytes();
  #pending: FileChange[] = [];
  // Sequence number of the first change in #pending. A file's changes are numbered from 0.
  #firstPending = 0;

  get size(): number {
    return this.#current.size;
  }

  get unsyncedChanges(): number {
    return this.#pending.length;
  }

  get unsyncedBytes(): number {
    let bytes = 0;
    for (const change of this.#pending) if (change.kind === 'write') bytes += change.data.length;
    return bytes;
  }

  /** Sequence number of the next change. A sync that starts now covers all lower numbers. */
  get changes(): number {
    return this.#firstPending + this.#pending.length;
  }

  read(position: number, target: Uint8Array): number {
    return this.#current.read(position, target);
  }

  write(position: number, data: Uint8Array): void {
    this.#change({ kind: 'write', position, data: new Uint8Array(data) });
  }

  /**
   * Applies a write that reads back correctly but is persisted to another sector, or not at all.
   */
  misdirect(position: number, data: Uint8Array, random: Random): void {
    this.#current.write(position, data);
    const { size } = this.#current;
    this.#pending.push({ kind: 'resize', size });
    const places = Math.floor((size - data.length) / SECTOR_BYTES) + 1;
    const own = Math.floor(position / SECTOR_BYTES);
    const place = (own + drawInteger(random, 1, Math.max(1, places - 1))) % places;
    if (place === own) return;
    this.#pending.push({
      kind: 'write',
      position: place * SECTOR_BYTES,
      data: new Uint8Array(data),
    });
  }

  resize(size: number): void {
    this.#change({ kind: 'resize', size });
  }

  /** Returns at most `maxBytes` of the visible contents, starting at `position`. */
  tail(position: number, maxBytes: number): Uint8Array {
    const tail = new Uint8Array(Math.max(0, Math.min(maxBytes, this.size - position)));
    this.read(position, tail);
    return tail;
  }

  /** Makes the changes numbered below `end` durable. */
  sync(end: number): void {
    for (const change of this.#takePending(end)) apply(this.#durable, change);
  }

  /** Models a failed sync: some covered changes reach the device and the rest never do. */
  failSync(end: number, random: Random): void {
    const changes = this.#takePending(end);
    for (const change of drawSurvivors(changes, 'random', random)) {
      applyMaybeTorn(this.#durable, change, random);
    }
  }

  crash(survival: Survival, random: Random, freed: FreedSpace): void {
    const pending = this.#takePending(this.changes);
    const survivors = drawSurvivors(pending, survival, random);
    for (const change of survivors) {
      applyMaybeTorn(this.#durable, change, random, freed);
    }
    this.#current = this.#durable.clone();
  }

  /** Returns an independent file whose durable contents are this file's visible ones. */
  copy(): FileImage {
    const copy = new FileImage();
    copy.#current = this.#current.clone();
    copy.#durable = this.#current.clone();
    return copy;
  }

  /** Whether the visible byte at `position` is durable. */
  isSynced(position: number): boolean {
    if (position >= this.#durable.size || position >= this.#current.size) return false;
    return !this.#pending.some((change) =>
      change.kind === 'resize'
        ? change.size <= position
        : change.position <= position && position < change.position + change.data.length,
    );
  }

  /** Flips a bit in both the visible and the durable contents. */
  flipBit(position: number, bit: number): void {
    this.#current.flipBit(position, bit);
    this.#durable.flipBit(position, bit);
  }

  #change(change: FileChange): void {
    apply(this.#current, change);
    this.#pending.push(change);
  }

  #takePending(end: number): FileChange[] {
    const taken = this.#pending.splice(0, Math.max(0, end - this.#firstPending));
    this.#firstPending += taken.length;
    return taken;
  }
}

function apply(bytes: Bytes, change: FileChange): void {
  if (change.kind === 'write') bytes.write(change.position, change.data);
  else bytes.resize(change.size);
}

function applyMaybeTorn(
  bytes: Bytes,
  change: FileChange,
  random: Random,
  freed?: FreedSpace,
): void {
  if (change.kind === 'resize') {
    grow(bytes, change.size, freed);
    return;
  }
  if (!drawChance(random, 0.25)) {
    apply(bytes, change);
    return;
  }
  const { position, data } = change;
  switch (drawInteger(random, 0, 2)) {
    case 0:
      bytes.write(position, data.subarray(0, drawInteger(random, 0, data.length)));
      break;
    case 1:
      writeSomeSectors(bytes, position, data, random);
      break;
    default:
      // The new size survives but the data does not. Existing bytes are unchanged.
      grow(bytes, Math.max(bytes.size, position + data.length), freed);
  }
}

/** Resizes the file, filling any new region with zeros or stale bytes of deleted files. */
function grow(bytes: Bytes, size: number, freed: FreedSpace | undefined): void {
  const before = bytes.size;
  bytes.resize(size);
  if (size > before && freed !== undefined) bytes.write(before, freed.draw(size - before));
}

function writeSomeSectors(bytes: Bytes, position: number, data: Uint8Array, random: Random): void {
  for (let start = 0; start < data.length;) {
    const end = Math.min(data.length, start + SECTOR_BYTES - ((position + start) % SECTOR_BYTES));
    if (random() < 0.5) bytes.write(position + start, data.subarray(start, end));
    start = end;
  }
}
