/** What the commands need from a journal, wherever it is stored. */
import type { Journal } from '../journal.ts';
import type { Item, State } from './export-format.ts';

export interface Source {
  readonly journal: Journal<never>;
  /** Everything but the records, consistent with them. */
  state(options: StateOptions): AsyncIterable<State> | Iterable<State>;
}

export interface StateOptions {
  /** Includes the encryption keys of crypto-shredding. */
  readonly withKeys: boolean;
  /** Reports data that is left out. */
  readonly warn: (message: string) => void;
}

export interface Target {
  /** @param isSnapshot whether all reads must see the same state */
  open(isSnapshot: boolean): Promise<Source>;
  /** Imports all items into an empty journal, or none if it rejects. */
  restore(items: AsyncIterable<Item>, warn: StateOptions['warn']): Promise<void>;
  /** Creates or upgrades the tables of a database. */
  migrate?(): Promise<void>;
  close(): Promise<void>;
}
