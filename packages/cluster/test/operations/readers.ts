/**
 * Readers of the cluster's journal that keep their positions outside it, like read models on disks of
 * their own. Whatever the operator has done, a reader that resumes ends up with exactly the journal's
 * records: it continues, or is told that its history is lost and starts again.
 */
import type { JournalError, ReadOptions } from '@ds/journal';
import { drawInteger, type Random } from '@ds/sim';
import type { SimulatedCluster } from '../stores/simulated-cluster.ts';

interface Reader {
  readonly options: ReadOptions;
  /** Whether it misses some rounds, and so is behind the others. */
  readonly isSlow: boolean;
  position: number;
  ids: string[];
}

export class Readers {
  readonly counts = { resumedReads: 0, lostHistories: 0 };
  readonly #cluster: SimulatedCluster;
  readonly #random: Random;
  readonly #readers: Reader[] = [{}, { category: 'orders' }].flatMap((options) =>
    [false, true].map((isSlow) => ({ options, isSlow, position: 0, ids: [] })),
  );
  #serial = 0;

  constructor(cluster: SimulatedCluster, random: Random) {
    this.#cluster = cluster;
    this.#random = random;
  }

  /** Appends a few records through a member, and then lets the readers resume there. */
  async advance(member: string): Promise<void> {
    const cluster = this.#cluster;
    const { journal } = await cluster.member(member);
    const read = async (options: ReadOptions) =>
      (await cluster.run(Array.fromAsync(journal.read(options)))).flat();

    const length = drawInteger(this.#random, 1, 8);
    const records = Array.from({ length }, () => ({ type: 'placed', id: `${this.#serial++}` }));
    await cluster.run(journal.append([{ stream: `orders/${length % 3}`, records }]));
    const all = (await read({ category: 'orders' })).map(({ id }) => id!);

    for (const reader of this.#readers) {
      if (reader.isSlow && this.#random() < 0.5) continue;
      const next = await read({ ...reader.options, after: reader.position }).catch((error) => {
        if (!(error as JournalError).isHistoryLost) throw error;
        this.counts.lostHistories += 1;
        if (reader.ids.every((id) => all.includes(id))) {
          throw cluster.world.violated('only a lost history is refused', `${reader.ids}`);
        }
        reader.ids = [];
        return read(reader.options);
      });
      this.counts.resumedReads += 1;
      reader.position = next.at(-1)?.position ?? reader.position;
      reader.ids.push(...next.flatMap(({ type, id }) => (type === 'placed' ? [id!] : [])));
      if (String(reader.ids) === String(all)) continue;
      throw cluster.world.violated('a reader has the journal', `it has ${reader.ids}, not ${all}`);
    }
  }
}
