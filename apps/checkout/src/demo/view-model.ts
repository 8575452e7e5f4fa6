/** The data that the page renders. A separate file, so that the page imports no server code. */
export interface ViewModel {
  readonly processes: readonly { name: string; isRunning: boolean; deaths: number }[];
  readonly orders: number;
  readonly unfinished: number;
  /** Sales in cents for each of the last thirty days. */
  readonly sales: readonly { readonly key: string; readonly value: number }[];
  /** The stock of each item, and the total `sold`. */
  readonly shelves: Readonly<Record<string, number>>;
  /** In cents. */
  readonly money: { readonly customers: number; readonly shop: number };
  /** Whether the totals of money and goods equal their opening totals. */
  readonly isBalanced: boolean;
  /** The URL of the saga operator page. */
  readonly sagas: string;
}
