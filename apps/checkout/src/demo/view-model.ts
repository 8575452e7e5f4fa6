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
  /** The newest orders, and the newest compensated ones. */
  readonly latest: readonly OrderProgress[];
  readonly compensated: readonly OrderProgress[];
  /** The order that waits for the visitor. */
  readonly parked?: string | undefined;
  /** The URL of the saga operator page, and its token. */
  readonly operatorPage: string;
  readonly token: string;
}

export interface OrderProgress {
  readonly id: string;
  readonly direction: 'forward' | 'backward';
  readonly ending?: string | undefined;
  readonly cause?: { readonly message: string } | undefined;
  /** The state of each step that the saga has reached. */
  readonly steps: Readonly<Record<string, string>>;
}
