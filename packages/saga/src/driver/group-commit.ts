/**
 * On a database that is elsewhere, an append that changes other tables is a transaction of its own,
 * and one comes after the other. So sagas that wait go together: one transaction for all of them.
 *
 * When one of them is refused, so are all, and each is tried by itself. That is rare: somebody else
 * has written to its history.
 */
import type { Journal, StreamWrite } from '@ds/journal';

export type Together<Tx> = (tx: Tx) => void | Promise<void>;

interface Waiting<Tx> {
  readonly write: StreamWrite;
  readonly together: Together<Tx> | undefined;
  readonly resolve: (version: number) => void;
  readonly reject: (error: unknown) => void;
}

/** More would be too long for one statement, if each saga wrote what a saga may at most. */
const MAX_GROUP = 200;

export class GroupCommit<Tx> {
  readonly #journal: Journal<Tx>;
  #waiting: Waiting<Tx>[] = [];
  #isBusy = false;

  constructor(journal: Journal<Tx>) {
    this.#journal = journal;
  }

  /** Resolves with the version that the stream has then. No two that wait write to the same one. */
  append(write: StreamWrite, together?: Together<Tx>): Promise<number> {
    return new Promise((resolve, reject) => {
      this.#waiting.push({ write, together, resolve, reject });
      if (!this.#isBusy) void this.#commitAll();
    });
  }

  async #commitAll(): Promise<void> {
    this.#isBusy = true;
    // Whoever appends in the same turn joins.
    await undefined;
    while (this.#waiting.length > 0) {
      const group = this.#waiting.splice(0, MAX_GROUP);
      const isDone = group.length > 1 && (await this.#commit(group).catch(() => false));
      if (!isDone) await Promise.all(group.map((each) => this.#commit([each]).catch(each.reject)));
    }
    this.#isBusy = false;
  }

  async #commit(group: readonly Waiting<Tx>[]): Promise<boolean> {
    const changes = group.flatMap(({ together }) => together ?? []);
    const all = async (tx: Tx): Promise<void> => {
      await Promise.all(changes.map((change) => change(tx)));
    };
    const writes = group.map(({ write }) => write);
    const { versions } = await this.#journal.append(
      writes,
      changes.length > 0 ? { with: all } : {},
    );
    for (const [i, { resolve }] of group.entries()) resolve(versions[i]!);
    return true;
  }
}
