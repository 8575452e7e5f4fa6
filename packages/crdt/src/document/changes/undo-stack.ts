/** The undo and redo stacks of one replica. Each step is a set of its own events. */

/** A run of `count` events of one replica, starting at sequence `first`. */
export interface OwnEvents {
  readonly first: number;
  readonly count: number;
}

export type Step = readonly OwnEvents[];

/** Selects the steps that an undo or redo may take. The others are passed over. */
export type StepFilter = (step: Step) => boolean;

const firstOf = ([oldest]: Step): number => (oldest as OwnEvents).first;

export class UndoStack {
  readonly #max: number;
  /** In the order in which the steps began. */
  #done: Step[] = [];
  #undone: Step[] = [];

  constructor(max: number) {
    this.#max = max;
  }

  /** The first event that can still be undone or redone, if any. */
  get first(): number | undefined {
    let first = this.#done[0] && firstOf(this.#done[0]);
    for (const step of this.#undone) first = Math.min(first ?? firstOf(step), firstOf(step));
    return first;
  }

  canUndo(filter: StepFilter): boolean {
    return this.#done.findLastIndex(filter) >= 0;
  }

  canRedo(filter: StepFilter): boolean {
    return this.#undone.findLastIndex(filter) >= 0;
  }

  /** Records a new change and clears the redo stack. */
  add(events: OwnEvents, mergeUndo: boolean): void {
    if (events.count === 0) return;
    const canJoin = mergeUndo && this.#undone.length === 0;
    this.#undone = [];
    const before = canJoin ? (this.#done.pop() ?? []) : [];
    const last = before.at(-1);
    const continues = last !== undefined && last.first + last.count === events.first;
    this.#done.push(
      continues
        ? [...before.slice(0, -1), { first: last.first, count: last.count + events.count }]
        : [...before, events],
    );
    if (this.#done.length > this.#max) this.#done.shift();
  }

  /** Drops the steps that contain an event before sequence `first`. */
  clear(first: number): void {
    const stays = (step: Step): boolean => firstOf(step) >= first;
    this.#done = this.#done.filter(stays);
    this.#undone = this.#undone.filter(stays);
  }

  /**
   * Pops the last step, and returns the part of it that `select` chooses. Only that part can be
   * redone.
   */
  undo(filter: StepFilter, select: (step: Step) => Step): Step {
    const step = select(takeLast(this.#done, filter) ?? []);
    if (step.length > 0) this.#undone.push(step);
    return step;
  }

  redo(filter: StepFilter): Step | undefined {
    const step = takeLast(this.#undone, filter);
    if (step === undefined) return undefined;
    const before = this.#done.findLastIndex((each) => firstOf(each) < firstOf(step));
    this.#done.splice(before + 1, 0, step);
    return step;
  }
}

function takeLast(steps: Step[], filter: StepFilter): Step | undefined {
  const index = steps.findLastIndex(filter);
  return index < 0 ? undefined : steps.splice(index, 1)[0];
}
