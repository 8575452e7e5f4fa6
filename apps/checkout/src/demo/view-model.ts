/** What the page draws. Alone here, so that the page does not know of the shop's programs. */
export interface ViewModel {
  readonly processes: readonly { name: string; isRunning: boolean; deaths: number }[];
  readonly orders: number;
  readonly unfinished: number;
  /** In cents, by day; the last thirty days. */
  readonly sales: readonly { readonly key: string; readonly value: number }[];
  /** Pieces of each item, and how many were `sold`. */
  readonly shelves: Readonly<Record<string, number>>;
  /** In cents. */
  readonly money: { readonly customers: number; readonly shop: number };
  /** Whether money and goods are what they were at the beginning. */
  readonly isBalanced: boolean;
  /** The operators' page of the sagas. */
  readonly sagas: string;
}
