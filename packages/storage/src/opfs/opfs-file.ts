/**
 * One open file of the origin private file system.
 *
 * Chromium grants quota to a handle in powers of two, and takes none of it back until the handle is
 * closed. A store that has shrunk its file would therefore stay full. So a file can replace its
 * handle. The new one is opened before the old one is closed, because reads cannot wait for it; that
 * needs the shared mode, which is safe under the file system's locks.
 *
 * Source: https://fs.spec.whatwg.org/#api-filesystemsyncaccesshandle
 */
import { messageOf } from '@ds/internal';
import { StorageError } from '../errors.ts';
import type { DeviceFile } from './device.ts';
import { cleared, full, translate } from './opfs-errors.ts';

/** TypeScript declares these only for workers. */
export interface AccessHandle {
  /** Absent in browsers whose handles are always exclusive. */
  readonly mode?: string;
  read(target: Uint8Array, options: { at: number }): number;
  write(data: Uint8Array, options: { at: number }): number;
  truncate(size: number): void;
  getSize(): number;
  flush(): void;
  close(): void;
}

export const SHARED_MODE = 'readwrite-unsafe';

/** What a file needs from its device. */
export interface FileOwner {
  readonly name: string;
  readonly isCleared: boolean;
  /** Called when the quota has run out, and when a file has shrunk. */
  returnQuota(file?: OpfsFile): void;
  forget(file: OpfsFile): void;
}

const ZEROS_BYTES = 256 * 1024;
let zeros: Uint8Array | undefined;

export class OpfsFile implements DeviceFile {
  readonly #owner: FileOwner;
  readonly #openHandle: () => Promise<AccessHandle>;
  #handle: AccessHandle;
  /** The size when the handle was opened, or -1 once it has changed. */
  #openedBytes: number;
  #isClosed = false;

  constructor(owner: FileOwner, handle: AccessHandle, openHandle: () => Promise<AccessHandle>) {
    this.#owner = owner;
    this.#handle = handle;
    this.#openHandle = openHandle;
    this.#openedBytes = this.size();
  }

  /** Whether the handle may hold more quota than the file's size, and can be replaced. */
  get isRenewable(): boolean {
    return !this.#isClosed && this.#openedBytes < 0 && this.#handle.mode === SHARED_MODE;
  }

  read(at: number, target: Uint8Array): number {
    // A failed read does not throw: it returns a short count, or 0. Recovery would take that for
    // the end of a log, and discard the durable records after it.
    for (let done = 0; ;) {
      const rest = done === 0 ? target : target.subarray(done);
      const count = this.#call((handle) => handle.read(rest, { at: at + done }));
      done += count;
      if (done === target.length || at + done >= this.size()) return done;
      if (count > 0) continue;
      const message = `the browser failed to read at byte ${at + done}; check the device, and reopen`;
      throw new StorageError('STORAGE_IO', message, { path: this.#owner.name });
    }
  }

  write(at: number, data: Uint8Array): void {
    if (at + data.length > this.#openedBytes) this.#openedBytes = -1;
    for (let done = 0; done < data.length;) {
      const rest = done === 0 ? data : data.subarray(done);
      done += this.#call((handle) => {
        const count = handle.write(rest, { at: at + done });
        // Out of space, a browser may return an impossible count instead of throwing.
        if (count === 0 || count > rest.length) throw full(this.#owner.name, undefined);
        return count;
      });
    }
  }

  truncate(size: number): void {
    const before = this.size();
    this.#call((handle) => handle.truncate(size));
    if (size !== before) this.#openedBytes = -1;
    if (size < before) this.#owner.returnQuota(this);
  }

  preallocate(size: number): void {
    const before = this.size();
    if (size <= before) return;
    // The size counts against the quota, but only written bytes take blocks of the device.
    this.truncate(size);
    zeros ??= new Uint8Array(ZEROS_BYTES);
    try {
      for (let at = before; at < size; at += zeros.length) {
        this.write(at, zeros.subarray(0, size - at));
      }
    } catch (error) {
      this.truncate(before);
      throw error;
    }
  }

  size(): number {
    return this.#call((handle) => handle.getSize());
  }

  datasyncBlocking(): void {
    const { name: path, isCleared } = this.#owner;
    if (isCleared) throw cleared(path);
    try {
      this.#handle.flush();
    } catch (cause) {
      throw new StorageError('STORAGE_IO', `the sync failed: ${messageOf(cause)}`, { path, cause });
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#owner.forget(this);
    this.#closeHandle(this.#handle);
  }

  async renewHandle(): Promise<void> {
    const fresh = await this.#openHandle();
    if (this.#isClosed) return this.#closeHandle(fresh);
    const old = this.#handle;
    this.#handle = fresh;
    this.#closeHandle(old);
    this.#openedBytes = this.size();
  }

  #closeHandle(handle: AccessHandle): void {
    // In Chromium, closing a file of a cleared site blocks the thread forever.
    if (!this.#owner.isCleared) handle.close();
  }

  #call<T>(action: (handle: AccessHandle) => T): T {
    const owner = this.#owner;
    if (owner.isCleared) throw cleared(owner.name);
    try {
      return action(this.#handle);
    } catch (cause) {
      const error = translate(owner.name, cause);
      if (error.code === 'STORAGE_FULL') owner.returnQuota();
      throw error;
    }
  }
}
