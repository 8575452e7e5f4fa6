/**
 * The decisions on which the safety of a saga rests, one function each. Tests replace one at a time
 * and have to notice.
 */
import type { Node, Sequence } from '../definition/steps.ts';

export const sagaRules = {
  /** Steps that followed one another are undone from the last to the first. */
  undoOrder: (steps: Sequence): Iterable<Node> => [...steps].reverse(),

  /** Past its pivot a saga only goes forward; and while the pivot runs, nobody knows. */
  mayTurnBack: (isPastPivot: boolean, isPivotRunning: boolean): boolean => {
    return !isPastPivot && !isPivotRunning;
  },

  /** A step that failed is undone, too, unless it is known that no attempt had an effect. */
  needsUndoing: (isRefused: boolean, isUnclear: boolean): boolean => isUnclear || !isRefused,

  /** A step that is running when the saga turns back has to end before it is undone. */
  awaitsRunningSteps: (): boolean => true,

  /** Where a saga continues as new, the signals go over that no step has taken. */
  goesOver: (isTaken: boolean): boolean => !isTaken,
};

export type SagaRules = typeof sagaRules;
