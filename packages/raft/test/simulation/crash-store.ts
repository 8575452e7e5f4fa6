/**
 * A store with a disk's crash behaviour: it keeps all batches up to the last completed sync, and a
 * prefix of the later ones.
 */
import type { Clock } from '@ds/clock';
import type { Batch, KeyValueStore, Operation, StoreStatus, WriteOptions } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';

/** One node's durable store contents, which survive restarts. */
export class StoreDisk {
  readonly #synced = new MemoryStore();
  #unsynced: Batch[] = [];
  /** Counts of durable batches and of incarnations. */
  #kept = 0;
  #lives = 0;

  /** Opens the store as the next incarnation finds it. */
  async open(clock: Clock, random: () => number): Promise<KeyValueStore> {
    this.#keep(Math.floor(random() * (this.#unsynced.length + 1)));
    this.#unsynced = [];
    this.#lives += 1;
    const store = new MemoryStore();
    await store.write(Array.from(this.#synced.range(), (entry) => ({ type: 'put', ...entry })));
    return new CrashStore(store, this, clock, random);
  }

  /** Takes a backup. */
  copy(): StoreDisk {
    const copy = new StoreDisk();
    const entries = Array.from(
      this.#synced.range(),
      (entry) => ({ type: 'put', ...entry }) as const,
    );
    void copy.#synced.write(entries);
    return copy;
  }

  write(batch: Batch): void {
    this.#unsynced.push(batch.map(copyOf));
  }

  /** Starts a sync of the batches so far; `finish` completes it. */
  beginSync(): { finish(): void } {
    const life = this.#lives;
    const upTo = this.#kept + this.#unsynced.length;
    return {
      finish: () => {
        // Another sync may have covered some batches, or the node may have restarted.
        if (life === this.#lives) this.#keep(Math.max(0, upTo - this.#kept));
      },
    };
  }

  #keep(count: number): void {
    const kept = this.#unsynced.slice(0, count);
    this.#kept += kept.length;
    this.#unsynced = this.#unsynced.slice(count);
    // The write is visible synchronously. An error would be a test bug and ends the run.
    for (const batch of kept) void this.#synced.write(batch);
  }
}

class CrashStore implements KeyValueStore {
  readonly maxKeyBytes: number;
  readonly maxValueBytes: number;
  readonly #store: MemoryStore;
  readonly #disk: StoreDisk;
  readonly #clock: Clock;
  readonly #random: () => number;

  constructor(store: MemoryStore, disk: StoreDisk, clock: Clock, random: () => number) {
    this.maxKeyBytes = store.maxKeyBytes;
    this.maxValueBytes = store.maxValueBytes;
    this.#store = store;
    this.#disk = disk;
    this.#clock = clock;
    this.#random = random;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.#store.get(key);
  }

  range: KeyValueStore['range'] = (bounds) => this.#store.range(bounds);

  async write(batch: Batch, { durable = false }: WriteOptions = {}): Promise<void> {
    this.#disk.write(batch);
    await this.#store.write(batch);
    if (durable) await this.sync();
  }

  snapshot(): ReturnType<KeyValueStore['snapshot']> {
    return this.#store.snapshot();
  }

  status(): StoreStatus {
    return this.#store.status();
  }

  sync(): Promise<void> {
    const sync = this.#disk.beginSync();
    return new Promise((resolve) => {
      this.#clock.setTimer(this.#random() * 5, () => {
        sync.finish();
        resolve();
      });
    });
  }

  close(): Promise<void> {
    return this.#store.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function copyOf(operation: Operation): Operation {
  return structuredClone(operation);
}
