/** Reads on from what it has seen, life after life of the machine that has the journal. */
import type { Journal, ReadOptions, Recorded } from '../../src/index.ts';

export class Follower {
  readonly category: string | undefined;
  readonly seen: Recorded[] = [];

  constructor(category: string | undefined) {
    this.category = category;
  }

  /** @param pause before it asks again when the disk could not be read */
  async follow(journal: Journal, pause: () => Promise<void>): Promise<void> {
    while (!(await this.#read(journal, { follow: true }))) await pause();
  }

  /** Asks again and again, also while an append is under way. */
  async poll(journal: Journal, pause: () => Promise<void>): Promise<void> {
    for (;;) {
      await this.#read(journal, {});
      await pause();
    }
  }

  /** False when the disk could not be read: then it goes on from what it has. */
  async #read(journal: Journal, options: ReadOptions): Promise<boolean> {
    const { category, seen } = this;
    const after = seen.at(-1)?.position;
    try {
      for await (const page of journal.read({ category, after, ...options })) seen.push(...page);
      return true;
    } catch (error) {
      const { code } = error as { code?: string };
      // The store has failed: more comes only in the machine's next life.
      if (code === 'JOURNAL_FAILED') return true;
      if (code !== 'STORAGE_IO') throw error;
      return false;
    }
  }
}
