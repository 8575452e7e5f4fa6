/** The state on which the leader executes: the committed one, plus the effects that are in flight. */
import { pooledText } from '@ds/internal';
import {
  WriteSet as PendingWrites,
  type Reader,
  type Transaction,
  typedTransaction,
} from '@ds/storage';
import { DEFAULT_RECORD_LIMITS } from '../state-machine/kv-state-machine.ts';
import { writeChanges } from '../state-machine/member-machine.ts';
import {
  applyPatches,
  type Patch,
  plainCopy,
  recordApplied,
} from '../state-machine/object-state.ts';
import { MonitoredReader } from '../state-machine/write-set.ts';

/** Runs a command on a draft or a typed transaction, and returns its encoded result. */
export type Run = (state: unknown, command: Uint8Array) => Uint8Array;

/** What a command has done. See `Effect` for the fields. */
export interface Evaluated {
  readonly outcome: Uint8Array;
  readonly changes: readonly Uint8Array[];
  readonly isDeletion: boolean;
  /** For an object: `changes`, decoded. */
  readonly patches?: readonly Patch[];
}

export interface Tip {
  /** Changes nothing. @throws what the command throws */
  run(command: Uint8Array): Evaluated;
  /** Adds the changes of the command that has just run. */
  keep(evaluated: Evaluated): void;
  /** The oldest effect in flight has reached the committed state. */
  landed(): void;
  /** The store's error, if it has thrown. */
  readonly failure?: { readonly cause: unknown } | undefined;
}

const NOTHING = new Uint8Array(0);
const NO_CHANGES: readonly Uint8Array[] = [];

/** A second copy of the object. Cost: building one copies the whole state. */
export class ObjectTip implements Tip {
  readonly #state: object;
  readonly #run: Run;

  constructor(committed: object, run: Run) {
    this.#state = plainCopy(committed);
    this.#run = run;
  }

  run(command: Uint8Array): Evaluated {
    const { result: outcome, patches } = recordApplied(this.#state, (draft) =>
      this.#run(draft, command),
    );
    if (patches.length === 0) return { outcome, changes: NO_CHANGES, isDeletion: false };
    const isDeletion = patches.every((patch) => patch.length === 2 || patch[3]?.length === 0);
    return { outcome, changes: [pooledText(JSON.stringify(patches))], isDeletion, patches };
  }

  keep({ patches }: Evaluated): void {
    applyPatches(this.#state, patches!);
  }

  landed(): void {}
}

/** The writes in flight, over the store. */
export class StoreTip implements Tip {
  readonly #committed: MonitoredReader;
  readonly #run: Run;
  #overlay: PendingWrites;
  /** The changes in `#overlay`, of which the first `#landed` are in the store too. */
  #kept: (readonly Uint8Array[])[] = [];
  #landed = 0;

  constructor(committed: Reader, run: Run) {
    this.#committed = new MonitoredReader(committed);
    this.#overlay = new PendingWrites(this.#committed);
    this.#run = run;
  }

  get failure(): Tip['failure'] {
    return this.#committed.failure;
  }

  run(command: Uint8Array): Evaluated {
    const writes = new PendingWrites(this.#overlay);
    let isOpen = true;
    const checked = (key: Uint8Array): Uint8Array => {
      if (!isOpen) throw new TypeError('a transaction must not be used after execute has returned');
      return withinLimit('key', key, DEFAULT_RECORD_LIMITS.maxKeyBytes);
    };
    const transaction: Transaction = {
      get: (key) => writes.get(checked(key)),
      range: (bounds) => writes.range(bounds),
      put: (key, value) =>
        writes.put(checked(key), withinLimit('value', value, DEFAULT_RECORD_LIMITS.maxValueBytes)),
      delete: (key) => writes.delete(checked(key)),
    };
    let outcome: Uint8Array;
    try {
      outcome = this.#run(typedTransaction(transaction), command);
    } finally {
      isOpen = false;
    }
    // The command may have caught the store's error, and gone on without a value.
    if (this.failure) throw this.failure.cause;
    const changes: Uint8Array[] = [];
    let isDeletion = writes.size > 0;
    for (const operation of writes.operations()) {
      changes.push(operation.key, operation.type === 'put' ? operation.value : NOTHING);
      isDeletion &&= operation.type === 'delete';
    }
    return { outcome, changes, isDeletion };
  }

  keep({ changes }: Evaluated): void {
    this.#kept.push(changes);
    writeChanges(this.#overlay, changes);
  }

  /** Under steady load the pipeline is never empty, so the overlay is rebuilt from what is left. */
  landed(): void {
    this.#landed += 1;
    if (this.#landed < this.#kept.length && this.#landed < 32 + this.#kept.length / 2) return;
    [this.#kept, this.#landed] = [this.#kept.slice(this.#landed), 0];
    this.#overlay = new PendingWrites(this.#committed);
    for (const changes of this.#kept) writeChanges(this.#overlay, changes);
  }
}

function withinLimit(what: string, bytes: Uint8Array, limit: number): Uint8Array {
  if (bytes.length <= limit) return bytes;
  throw new RangeError(`a ${what} of ${bytes.length} bytes exceeds the limit of ${limit}`);
}
