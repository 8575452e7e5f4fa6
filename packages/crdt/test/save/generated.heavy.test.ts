/** Generated histories and saves. `DS_SEEDS=10` compares 5,000 histories. */
import { seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { runToCompletion } from '../../src/document/history/cooperative-scheduling.ts';
import { NEVER } from '../../src/document/history/packed-bytes.ts';
import { counter, Document, list, map, richText, set } from '../../src/document.ts';
import { openServerDocument, renewCheckpoint, saveOf } from '../../src/rooms/server-document.ts';
import { Stranger } from '../document/adversarial-commits.ts';
import { forgeSaves } from './forged-saves.ts';
import { compareWithReplay } from './reloads.ts';

function seeds(count: number, least: number): number[] {
  const first = Number(process.env.DS_FIRST_SEED ?? 0);
  const length = Math.max(least, count * Number(process.env.DS_SEEDS ?? 1));
  return Array.from({ length }, (_, nth) => first + nth);
}

/** Names the seed in a failure. */
function withSeed<Result>(seed: number, run: () => Result): Result {
  try {
    return run();
  } catch (cause) {
    throw new Error(`seed ${seed} fails`, { cause });
  }
}

it('a loaded document has the values, keys, change paths and undo of a replay', () => {
  const histories = seeds(500, 80).map((seed) => {
    const { restarts, pruned } = withSeed(seed, () => compareWithReplay(seed));
    return { restarts, pruned };
  });
  expect(histories.filter(({ restarts }) => restarts > 1).length).toBeGreaterThan(40);
  expect(histories.filter(({ pruned }) => pruned > 0).length).toBeGreaterThan(3);
});

it('a forged save ends in a coded error or in a working document', () => {
  const outcomes = seeds(100, 20).flatMap((seed) =>
    withSeed(2 * seed, () => [...forgeSaves(2 * seed, 60)]),
  );
  expect(new Set(outcomes)).toEqual(new Set(['rejected', 'closed', 'working']));
});

it('no valid commit of a malicious writer spoils a save or a checkpoint', () => {
  const inner = {
    title: '',
    count: counter(),
    note: richText({ bold: 'expand' }),
    set: set(),
    items: list(''),
  };
  const options = { replica: 9, schema: { ...inner, map: map(inner), items: list(inner) } };
  for (const seed of seeds(1000, 150)) {
    const random = seededRandom(seed, 'strangers');
    const strangers = [1, 2, 3].map((replica) => new Stranger(replica, random));
    const replayed = new Document(options);
    let loaded = new Document(options);
    let server = openServerDocument();
    for (let step = 0; step < 30; step += 1) {
      const stranger = strangers[Math.floor(random() * 3)] as Stranger;
      const update = stranger.commit();
      for (const each of [replayed, loaded, server]) each.apply(update);
      if (random() < 0.5) stranger.apply(replayed.updateSince());
      if (random() < 0.8) continue;

      loaded = Document.load(loaded.save(), options);
      runToCompletion(renewCheckpoint(server));
      const checkpoint = saveOf(server, NEVER);
      server = openServerDocument(checkpoint);
      expect(Document.load(checkpoint, options).value, `seed ${seed}`).toEqual(replayed.value);
    }
    expect(loaded.value, `seed ${seed}`).toEqual(replayed.value);
    expect(loaded.updateSince(), `seed ${seed}`).toEqual(replayed.updateSince());
  }
});
