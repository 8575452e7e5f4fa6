/** The deletions of one expired saga's streams. See retention.ts. */
import type { Appended, Journal } from '@ds/journal';

export class Removal<Tx> {
  /** Where workers share the journal: the seal that this worker has appended, once it has. */
  seal: Appended | undefined;
  /** Whether a deletion may still begin. */
  readonly isInTime: () => boolean;
  readonly #journal: Journal<Tx>;

  constructor(journal: Journal<Tx>, isInTime: () => boolean) {
    this.#journal = journal;
    this.isInTime = isInTime;
  }

  /**
   * Deletes a stream, unless it has a record that is later than the seal, as all those of a newer saga are.
   * Returns false if it is too late to begin.
   */
  async delete(stream: string): Promise<boolean> {
    if (!this.isInTime()) return false;
    await this.#journal.deleteStream(stream, this.seal && { throughPosition: this.seal.position });
    return true;
  }

  /** Like `delete`, for a stream that few sagas have. A read is cheaper than a deletion. */
  async deleteIfAny(stream: string): Promise<boolean> {
    return (await this.#journal.head(stream)) === 0 || this.delete(stream);
  }
}
