/** A single-member cluster without a log: the minimal state machine for a replicated journal. */
import { type Bounds, WriteSet } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import {
  type ConnectReplicatedJournalOptions,
  type ServedReads,
  serveReplicatedJournal,
} from '../src/internal.ts';
import {
  applyJournal,
  type JournalMachine,
  type ReplicatedJournalOptions,
} from '../src/machine.ts';

export class OneMember implements JournalMachine {
  readonly store: MemoryStore = new MemoryStore();
  isRestoring = false;
  readonly #listeners = new Set<() => void>();

  get options(): ReplicatedJournalOptions {
    const propose = async (command: Uint8Array): Promise<Uint8Array> => this.apply(command);
    return { machine: this, propose, readIndex: async () => {} };
  }

  /** Options for an outside client that reaches a new server with each query. */
  get clientOptions(): ConnectReplicatedJournalOptions {
    const { propose } = this.options;
    const serve = (): ServedReads => serveReplicatedJournal({ machine: this, maxBytes: 2 ** 20 });
    const served = [serve(), serve()];
    let questions = 0;
    return { propose, query: (question) => served[questions++ % 2]!.answer(question) };
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return this.store.get(key);
  }

  range(bounds?: Bounds): ReturnType<MemoryStore['range']> {
    return this.store.range(bounds);
  }

  onApplied(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Applies a command atomically, as a replicated state machine does. */
  async apply(command: Uint8Array): Promise<Uint8Array> {
    const changes = new WriteSet(this.store);
    const answer = applyJournal(changes, command);
    await this.store.write(changes.operations());
    for (const listener of [...this.#listeners]) listener();
    return answer;
  }
}
