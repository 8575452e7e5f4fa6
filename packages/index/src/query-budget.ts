import { IndexError } from './errors.ts';

/** Bounds the work of one query. Queries are synchronous, so this also bounds their pause. */
export class Budget {
  readonly #option: string;
  readonly #limit: number;
  #spent = 0;

  /** @param option the name of the option that sets `limit` */
  constructor(option: string, limit: number) {
    this.#option = option;
    this.#limit = limit;
  }

  /** @throws {IndexError} `INDEX_QUERY_LIMIT` once the total exceeds the limit */
  spend(units: number): void {
    this.#spent += units;
    if (this.#spent <= this.#limit) return;
    const message = `the query exceeds ${this.#option}, which is ${this.#limit}; narrow the query or raise the option`;
    throw new IndexError('INDEX_QUERY_LIMIT', message);
  }
}
