/** The undo and redo stacks of one replica. Each step is a set of its own events. */

/** A run of `count` events of one replica, starting at sequence `first`. */
export interface OwnEvents {
  readonly first: number;
  readonly count: number;
}

export type Step = readonly OwnEvents[];

export class UndoStack {
  readonly #max: number;
  #done: Step[] = [];
  #undone: Step[] = [];

  constructor(max: number) {
    this.#max = max;
  }

  /** The first event that can still be undone or redone, if any. */
  get first(): number | undefined {
    return (this.#done[0] ?? this.#undone.at(-1))?.[0]?.first;
  }

  get canUndo(): boolean {
    return this.#done.length > 0;
  }

  get canRedo(): boolean {
    return this.#undone.length > 0;
  }

  /** Records a new change and clears the redo stack. */
  add(events: OwnEvents, mergeUndo: boolean): void {
    if (events.count === 0) return;
    const canJoin = mergeUndo && this.#undone.length === 0;
    this.#undone.length = 0;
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
    const stays = ([oldest]: Step): boolean => (oldest as OwnEvents).first >= first;
    this.#done = this.#done.filter(stays);
    this.#undone = this.#undone.filter(stays);
  }

  /**
   * Pops the last step, and returns the part of it that `select` chooses. Only that part can be
   * redone.
   */
  undo(select: (step: Step) => Step): Step {
    const step = select(this.#done.pop() ?? []);
    if (step.length > 0) this.#undone.push(step);
    return step;
  }

  redo(): Step | undefined {
    const step = this.#undone.pop();
    if (step !== undefined) this.#done.push(step);
    return step;
  }
}
