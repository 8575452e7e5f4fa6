/** The messages between a tab's page and its worker. */
import type { OrderRow } from '../../src/shop.ts';

export type Command =
  | { readonly type: 'start'; readonly self: string }
  | { readonly type: 'order' }
  | { readonly type: 'pay' | 'retire'; readonly id: string };

export interface Snapshot {
  /** This node and its connected peers. */
  readonly up: readonly string[];
  /** The live nodes of the ring; undefined without a majority. */
  readonly ring: readonly string[] | undefined;
  readonly leader: string | undefined;
  /** Undefined until the first read. */
  readonly orders: readonly OrderRow[] | undefined;
  /** The orders of this tab that are not durable yet. */
  readonly placing: number;
  readonly failure: string | undefined;
}
