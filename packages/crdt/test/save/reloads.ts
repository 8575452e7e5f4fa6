/**
 * Runs one random history twice. In the first run a replica that restarts replays its history, and in the
 * second it opens a save. Nothing that a program can observe may differ.
 */
import { deepStrictEqual } from 'node:assert';
import { runToCompletion } from '../../src/document/history/cooperative-scheduling.ts';
import { NEVER } from '../../src/document/history/packed-bytes.ts';
import { Document, lww, max, pruning, text } from '../../src/document.ts';
import { openServerDocument, renewCheckpoint, saveOf } from '../../src/rooms/server-document.ts';
import { type Doc, open } from '../document/schema.ts';
import { belowOf, editAtRandom, typeAtRandom } from './random-edits.ts';

/** Gives the fields other types, so that they read writes which the usual schema does not. */
const OTHER_SCHEMA = {
  title: 0,
  settings: { size: max() },
  votes: max(),
  score: 0,
  place: lww(''),
  essay: text(),
};

type Restart = (document: Doc, options: object) => Doc;

const replay: Restart = (document, options) => {
  const copy = open(document.replica, undefined, options);
  copy.apply(document.updateSince());
  return copy;
};

const load: Restart = (document, options) => open(document.replica, document.save(), options);

/** Opens what a server saves that has restarted from a checkpoint of the first half of the history. */
const loadFromServer: Restart = (document, options) => {
  const history = document.updateSince();
  const first = openServerDocument();
  first.apply(document.updateSince(new Map(), 1 + (history.length >> 1)));
  runToCompletion(renewCheckpoint(first));

  const second = openServerDocument(saveOf(first, NEVER));
  second.apply(document.updateSince(second.version(), 1 + (history.length >> 2)));
  runToCompletion(renewCheckpoint(second));
  second.apply(document.updateSince(second.version()));
  return open(document.replica, saveOf(second, NEVER), options);
};

export interface History {
  /** The replicas before they are synced for the last time. */
  readonly documents: readonly Doc[];
  readonly observed: readonly unknown[];
  readonly restarts: number;
  readonly pruned: number;
}

/** A third of the seeds prune, and one in fifty is long enough for several pages of every kind. */
export function runHistory(seed: number, restart: Restart = load, isSynced = true): History {
  const below = belowOf(seed, 'reloads');
  const prunes = seed % 3 === 0;
  const isLong = seed % 50 === 1;
  const options = prunes ? { pruning, maxUndoSteps: 4 } : {};
  const observed: unknown[] = [];
  const sent: Uint8Array[] = [];
  let restarts = 0;
  let pruned = 0;

  const watched = (document: Doc): Doc => {
    if (below(2)) document.onChange(({ paths }) => void observed.push(paths));
    return document;
  };
  const documents = Array.from({ length: 2 + below(3) }, (_, nth) =>
    watched(open(nth + 1, undefined, options)),
  );
  const syncAll = (): void => {
    for (const to of [...documents, ...documents]) {
      for (const from of documents) to.apply(from.updateSince(to.version()));
    }
  };

  for (let rest = isLong ? 600 : 30 + below(80); rest > 0; rest -= 1) {
    const nth = below(documents.length);
    const document = documents[nth] as Doc;
    const choice = below(100);
    if (choice < 45) sent.push(editAtRandom(document, below));
    else if (choice < 48) sent.push(...typeAtRandom(document, below, isLong ? 200 : 16));
    else if (choice < 63) sent.push(below(3) ? document.undo() : document.redo());
    else if (choice < 68 && sent.length > 0) document.apply(sent[below(sent.length)]!);
    else if (choice < 86)
      document.apply(documents[below(documents.length)]!.updateSince(document.version()));
    else if (choice < 90 && prunes) {
      syncAll();
      const others = documents.filter((other) => other !== document);
      pruned += document.prune(new Map(others.map((other) => [other.replica, other.version()])));
    } else if (nth > 0) {
      // The first replica never restarts, so that it can undo what the others have saved.
      const restarted = watched(restart(document, options));
      deepStrictEqual(restarted.updateSince(), document.updateSince());
      documents[nth] = below(2) ? restarted : watched(restart(document, options));
      observed.push(otherValueOf(document, restart === replay));
      restarts += 1;
    }

    if (below(3) > 0) continue;
    const now = documents[nth] as Doc;
    const keys = now.value.todos.map((item) => now.keyOf(item));
    observed.push(now.value, keys, now.version(), now.canUndo);
  }

  if (isSynced) {
    syncAll();
    for (const { value } of documents) deepStrictEqual(value, documents[0]?.value);
    observed.push(documents[0]?.value, pruned);
  }
  return { documents, observed, restarts, pruned };
}

function otherValueOf(document: Doc, replays: boolean): unknown {
  const options = { replica: 99, schema: OTHER_SCHEMA, pruning };
  if (!replays) return Document.load(document.save(), options).value;
  const copy = new Document(options);
  copy.apply(document.updateSince());
  return copy.value;
}

/** @throws if a save and a replay differ. */
export function compareWithReplay(seed: number): History {
  const loaded = runHistory(seed, seed % 4 === 2 ? loadFromServer : load);
  deepStrictEqual(loaded.observed, runHistory(seed, replay).observed);
  return loaded;
}
