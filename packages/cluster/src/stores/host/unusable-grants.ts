/** Raises an alert when a change of a store or of a token makes one of its grants unusable. */
import type { TokenTable } from '../../member/access/token-table.ts';
import { grantProblemsOf } from '../authorize-stores.ts';
import type { StoreRecord } from '../catalog-records.ts';

export class GrantWatch {
  readonly #tokens: TokenTable;
  readonly #onProblem: (problem: string) => void;
  #reported: readonly string[] = [];
  /** What was checked last. A change replaces the record or the token. */
  #checked: readonly object[] = [];

  constructor(tokens: TokenTable, onProblem: (problem: string) => void) {
    this.#tokens = tokens;
    this.#onProblem = onProblem;
  }

  check(stores: readonly StoreRecord[]): void {
    const tokens = this.#tokens.all();
    const [before, now] = [this.#checked, [...tokens, ...stores]];
    if (now.length === before.length && now.every((each, i) => each === before[i])) return;
    this.#checked = now;
    const problems = stores.flatMap((store) => grantProblemsOf(tokens, store));
    for (const problem of problems) if (!this.#reported.includes(problem)) this.#onProblem(problem);
    this.#reported = problems;
  }
}
