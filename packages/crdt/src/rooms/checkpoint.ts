/**
 * Builds a room's *checkpoint*: the image of a save (../document/snapshots/image.ts), from which the
 * server loads the room, and which it sends to a client that has nothing.
 *
 * An image has the content, which the server does not otherwise build. So it opens a copy from the last
 * checkpoint, applies the commits that have arrived since, and writes the result. The copy is made of
 * validated commits alone, which is why a client may trust it.
 *
 * A writer decides how long this takes: thousands of concurrent insertions at one place cost quadratic
 * time, and so can a single undo. Every step between two yields is therefore at most linear in the size of
 * the document, and ordinarily takes microseconds.
 */

import { Inbox, updateFor } from '../document/changes/update.ts';
import { Commits } from '../document/history/commits.ts';
import type { Cooperative } from '../document/history/cooperative-scheduling.ts';
import type { Operation } from '../document/history/operation.ts';
import type { ReplicaState } from '../document/snapshots/base-snapshot.ts';
import { FOR_NETWORK, type Measures, openImage, writeImage } from '../document/snapshots/image.ts';
import { pruning, split } from '../document/snapshots/prune.ts';
import { readSnapshot } from '../document/snapshots/read-snapshot.ts';
import type { Placement } from '../document/state/contents.ts';
import { readState } from '../document/state/read-state.ts';
import { State } from '../document/state/state.ts';
import { checkSave } from '../errors.ts';
import { totalOf } from '../sync/version-vector.ts';
import type { EventRange } from '../text/event-graph.ts';
import type { VersionVector } from '../text/update.ts';
import { SERVER } from './document-identity.ts';

export interface Checkpoint extends Measures {
  readonly image: Uint8Array;
  readonly version: VersionVector;
  /** It has this many of the room's first events, in their order of arrival, including pruned ones. */
  readonly events: number;
}

/** The amount of history that is decoded in one step. */
const PIECE_BYTES = 2 ** 13;

/**
 * Returns a checkpoint of the events that `source` has at the first step. It may gain more during the
 * yields, but must not be pruned.
 */
export function* buildCheckpoint(
  source: Commits,
  last: Checkpoint | undefined,
  { weight, operations }: Measures,
): Cooperative<Checkpoint> {
  const version = source.graph.counts();
  const events = totalOf(version);
  const { commits, state } = yield* startOf(source, last);

  // The inbox only appends to the history, and leaves the operations to be applied one by one.
  const decoded: Operation[] = [];
  const collector: Pick<State, 'apply'> = { apply: (operation) => void decoded.push(operation) };
  const inbox = new Inbox(commits, collector as State, SERVER, 0);
  for (;;) {
    const after = commits.graph.length + commits.omitted;
    if (after >= events) break;
    inbox.receive(updateFor(source, NOTHING, { until: version, maxBytes: PIECE_BYTES, after }));
    // Only a corrupt checkpoint can disagree with the source, and the loop would then never end.
    checkSave(decoded.length > 0);
    for (const operation of decoded.splice(0)) yield* state.applyInSteps(operation);
  }

  const image = yield* writeImage({ commits, state }, FOR_NETWORK, { weight, operations });
  return { image, version, events, weight, operations };
}

const NOTHING: VersionVector = new Map();

/** Opens the copy: from the last checkpoint, or else from the base snapshot, or else empty. */
function* startOf(
  { base }: Commits,
  last: Checkpoint | undefined,
): Cooperative<ReplicaState & { state: SteppedState }> {
  if (last !== undefined) {
    const { commits, rest } = openImage(last.image, pruning);
    const state = new SteppedState(commits);
    yield;
    yield* readState(rest, state);
    return { commits, state };
  }

  const create = (commits: Commits): SteppedState => new SteppedState(commits);
  const commits = new Commits();
  return base === undefined
    ? { commits, state: create(commits) }
    : yield* readSnapshot(split(base.bytes).content, base.bytes, create);
}

/**
 * A state that splits one operation into steps. An undo reverts any number of ranges, each with any number
 * of operations. A deletion has any number of ranges, and a late move has every later move checked again.
 * Each of those parts becomes a step, which may add further steps. They run in the order of the plain calls.
 */
class SteppedState extends State {
  /** The steps that the current one has added. Undefined outside {@link applyInSteps}. */
  #added: (() => void)[] | undefined;

  applyInSteps(operation: Operation): Cooperative<void> {
    return this.#run(() => this.apply(operation));
  }

  *#run(step: () => void): Cooperative<void> {
    const added: (() => void)[] = (this.#added = []);
    step();
    this.#added = undefined;
    yield;
    for (const next of added) yield* this.#run(next);
  }

  #defer(step: () => void): void {
    if (this.#added === undefined) step();
    else this.#added.push(step);
  }

  protected override setRangeActive(range: EventRange, isActive: boolean): void {
    this.#defer(() => super.setRangeActive(range, isActive));
  }

  protected override setActive(operation: Operation, from: number, to: number, is: boolean): void {
    this.#defer(() => super.setActive(operation, from, to, is));
  }

  protected override hideCharacters(range: EventRange, by: number): void {
    this.#defer(() => super.hideCharacters(range, by));
  }

  protected override resolveMoves(place: Placement): void {
    // A base snapshot is restored with a resolver of its own.
    if (this.#added === undefined) {
      super.resolveMoves(place);
      return;
    }

    const { places } = this;
    const changed: Placement[] = [];
    for (const move of places.affectedBy(place)) {
      this.#defer(() => places.recheck(move) && changed.push(move));
    }
    this.#defer(() => {
      for (const item of places.electWinners(place, changed)) this.updateVisibility(item);
    });
  }
}
