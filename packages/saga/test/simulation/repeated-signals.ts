/**
 * Two workers and a client, which cannot run checks, send valid and invalid signals with a few idempotency
 * keys, while replies are lost. It checks the invariants of run/starts-and-signals.ts:
 *  - Of the signals with one key, the saga reads exactly one if any is valid, and otherwise none.
 *  - The repetition of an accepted signal resolves, even if the saga would now refuse it.
 */
import { openJournal } from '@ds/journal';
import { drawOne, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { openSagas, type Sagas, saga } from '../../src/index.ts';
import { distant } from './distant-journal.ts';

const INVALID = 'the note is invalid';

function note(payload: unknown): string {
  if (Object(payload).isValid !== true) throw new Error(INVALID);
  return Object(payload).key;
}

const notebook = saga('notebook', { signals: { note } }, async (ctx) => {
  const keys: string[] = [];
  while (keys.at(-1) !== 'last') keys.push((await ctx.receive('note')) as string);
  return keys;
});

/** Resolves with the number of replies that were lost. */
export async function runRepeatedSignals(seed: number): Promise<number> {
  const world = new World({ seed });
  try {
    return await sendNotes(world);
  } finally {
    await world.close();
  }
}

async function sendNotes(world: World): Promise<number> {
  const random = world.fork('program');
  const database = world.addNode('database', ({ clock }) =>
    openJournal({ store: new MemoryStore(), clock }),
  );
  await world.runFor(1);

  let lostReplies = 0;
  let isCalm = true;
  const losesReply = (): boolean => !isCalm && random() < 0.05 && ++lostReplies > 0;
  const nodes = ['one', 'other', 'client'].map((id) =>
    world.addNode(id, (host) =>
      openSagas({
        journal: { ...distant(database.handle, host, losesReply), store: null } as never,
        sagas: id === 'client' ? [] : [notebook],
        clock: host.clock,
        random: host.random,
        onProblem() {},
      }),
    ),
  );
  await world.runFor(500);
  const [worker, , client] = nodes.map(({ handle }): Sagas => handle) as [Sagas, Sagas, Sagas];

  const elapse = (ms: number) => new Promise<void>((resolve) => world.after(ms, resolve));
  const send = (sagas: Sagas, key: string, isValid: boolean) =>
    sagas.signal('n', 'note', { key, isValid }, { idempotencyKey: key });
  const valid = new Set(['first', 'last']);
  const sendAny = async (key: string): Promise<void> => {
    await elapse(random() < 0.5 ? 0 : 20 * random());
    const isValid = random() < 0.4;
    if (isValid) valid.add(key);
    await send(drawOne(random, [client, ...nodes.map(({ handle }) => handle)]), key, isValid).catch(
      (error) => {
        if (isValid || !error.message.includes(INVALID)) throw error;
      },
    );
  };

  const program = async (): Promise<void> => {
    await worker.start(notebook, 'n');
    await send(worker, 'first', true);
    await send(worker, 'first', false);

    isCalm = false;
    for (const key of 'abcdef') await Promise.all([key, key, key].map(sendAny));
    await send(worker, 'last', true);
    const read = (await worker.result('n')) as string[];
    if (String(read.toSorted()) !== String([...valid].sort())) {
      throw new Error(`the saga has read ${read}, but the valid keys are ${[...valid]}`);
    }
    await send(client, drawOne(random, read), true);
  };

  let outcome: { error?: unknown } | undefined;
  program().then(
    () => (outcome = {}),
    (error) => (outcome = { error }),
  );
  await world.runUntil(() => outcome !== undefined, { withinMs: 120_000 });
  if (outcome!.error !== undefined) throw outcome!.error;
  return lostReplies;
}
