/** Changes bytes of a save's image, repairs its checksum, and uses the result in every way. */
import { partsOf } from '../../src/document/api/document.ts';
import { eachCommit } from '../../src/document/changes/update.ts';
import { runToCompletion } from '../../src/document/history/cooperative-scheduling.ts';
import { readArchive, writeArchive } from '../../src/document/history/serialize.ts';
import { FOR_CACHE } from '../../src/document/snapshots/image.ts';
import { CrdtError, pruning } from '../../src/document.ts';
import { exceeds, totalOf, type VersionVector } from '../../src/sync/version-vector.ts';
import { type Doc, open } from '../document/schema.ts';
import { type Below, belowOf, editAtRandom } from './random-edits.ts';
import { runHistory } from './reloads.ts';

export type Outcome = 'rejected' | 'closed' | 'working';

/** @throws any error that is not a `CrdtError`, and an `Error` if a closed document still answers. */
export function* forgeSaves(seed: number, attempts: number): Generator<Outcome> {
  const { documents } = runHistory(seed, undefined, false);
  const [author, saver] = documents as [Doc, Doc];
  saver.apply(author.updateSince(saver.version()));
  // Most changes to compressed bytes are rejected early, so most images are not compressed.
  const saved =
    seed % 8 === 6 ? saver.save() : runToCompletion(partsOf(saver).saveInSteps(FOR_CACHE));
  const image = readArchive(saved).image as Uint8Array;

  // These updates undo and edit what the save has.
  const below = belowOf(seed, 'forgeries');
  for (let rest = 4; rest > 0; rest -= 1) author.undo();
  editAtRandom(author, below);
  const later = documents.map((document) => document.updateSince(saver.version()));

  for (let rest = attempts; rest > 0; rest -= 1) {
    yield use(writeArchive(changed(image, below)), later, below);
  }
}

function changed(image: Uint8Array, below: Below): Uint8Array {
  const bytes = image.slice();
  for (let rest = below(3) ? 1 : 3; rest > 0; rest -= 1) {
    const at = below(bytes.length);
    const old = bytes[at] as number;
    bytes[at] = [below(256), old ^ (1 << below(8)), old + 2, old - 2, 0][below(5)] as number;
  }
  return bytes;
}

function use(saved: Uint8Array, later: readonly Uint8Array[], below: Below): Outcome {
  let isClosed = false;
  const attempt = <Result>(act: () => Result): Result | undefined => {
    try {
      return act();
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      return undefined;
    }
  };
  const document = attempt(() => open(9, saved, { pruning }));
  if (document === undefined) return 'rejected';

  const loaded = document.version();
  let accepted = loaded;
  const call = (act: () => unknown): void =>
    attempt(() => {
      try {
        act();
      } catch (error) {
        isClosed ||= (error as CrdtError).code === 'CRDT_CLOSED';
        throw error;
      } finally {
        if (!isClosed) accepted = document.version();
      }
      if (isClosed) throw new Error('a closed document has answered');
    });
  document.onChange(({ paths }) => paths);
  call(() => document.value);
  for (const update of later) {
    call(() => document.apply(update));
    call(() => document.value);
  }
  for (let rest = 8; rest > 0; rest -= 1) call(() => editAtRandom(document, below));
  call(() => [document.undo(), document.undo(), document.redo()]);
  call(() => document.value.todos.map((item) => document.keyOf(item)));

  // What it passes on may be wrong, but must not make another replica fail without a code either.
  let passedOn: Uint8Array[] = [];
  call(() => (passedOn = [document.updateSince(), document.save()]));
  if (isClosed) {
    checkLaterCommits(document, loaded, accepted);
    return 'closed';
  }
  attempt(() => passedOn[0] && open(8, undefined, { pruning }).apply(passedOn[0]));
  attempt(() => passedOn[1] && open(8, passedOn[1], { pruning }).value);
  call(() => document.prune(new Map()));
  return 'working';
}

/** A closed document must give out every commit that it has accepted since the load, and only whole ones. */
function checkLaterCommits(document: Doc, loaded: VersionVector, accepted: VersionVector): void {
  const given = new Map(loaded);
  const update = document.updateSince(new Map(), undefined, totalOf(loaded));
  eachCommit(update, ({ replica }, _, end) => void given.set(replica, end));
  if (exceeds(accepted, given) || exceeds(document.version(), given)) {
    throw new Error('a closed document has lost a commit');
  }
}
