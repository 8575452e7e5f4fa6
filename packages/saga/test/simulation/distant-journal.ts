import type { Journal } from '@ds/journal';
import type { NodeEnvironment } from '@ds/sim';

/**
 * Adds network latency to a journal.
 * @param losesReply asked after each append that has succeeded
 */
export function distant(
  journal: Journal,
  { clock, random }: Pick<NodeEnvironment, 'clock' | 'random'>,
  losesReply = (): boolean => false,
): Journal {
  const travel = (): Promise<void> => {
    return new Promise((resolve) => clock.setTimer(random() * 5, resolve));
  };
  const ask = async <T>(question: () => Promise<T>): Promise<T> => {
    await travel();
    try {
      return await question();
    } finally {
      await travel();
    }
  };
  return {
    append: async (...args) => {
      const appended = await ask(() => journal.append(...args));
      if (losesReply()) throw new Error('the reply is lost');
      return appended;
    },
    head: (stream) => ask(() => journal.head(stream)),
    read: async function* (options) {
      await travel();
      for await (const page of journal.read(options)) {
        await travel();
        yield page;
      }
    },
    deleteStream: (...args) => ask(() => journal.deleteStream(...args)),
    retain: (...args) => ask(() => journal.retain(...args)),
    checkpoint: (follower) => ask(() => journal.checkpoint(follower)),
    moveCheckpoint: (...args) => ask(() => journal.moveCheckpoint(...args)),
    close: async () => {},
    [Symbol.asyncDispose]: async () => {},
  };
}
