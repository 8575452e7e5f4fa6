/** What a document is made with, and what it gives to those who listen. */
import {
  type Fields,
  flag,
  integer,
  object,
  positive,
  required,
  type Validator,
  validator,
} from '@ds/internal';
import { replicaId } from '../validators.ts';
import type { DocumentChange } from './document-change.ts';
import type { Pruning } from './prune.ts';
import { isRecord, type Schema } from './schema.ts';

/** What a document holds, by name. */
export interface DocumentSchema {
  readonly [name: string]: Schema;
}

export interface DocumentOptions<S extends DocumentSchema> {
  /**
   * Who edits here: a whole number below 2^32 that no other copy of the document uses at the same
   * time. Small ones make small updates.
   */
  readonly replica: number;
  /** What the document holds, and how it merges; the same in all copies. */
  readonly schema: S;
  /** How many steps can be undone; the oldest are forgotten. @default 1000 */
  readonly maxUndoSteps?: number;
  /** How much of early updates to keep for later. @default 16 MiB */
  readonly maxPendingBytes?: number;
  /**
   * `pruning` of `@ds/crdt/document`, to let the document `forget()` its history. Either all
   * copies have it or none. @default none: all history is kept
   */
  readonly pruning?: Pruning | undefined;
  /** @deprecated Use `pruning`. */
  readonly forgetting?: Pruning | undefined;
}

export interface ChangeOptions {
  /** Undone together with the change before it, as the letters of a word are. @default false */
  readonly mergeUndo?: boolean;
  /** @deprecated Use `mergeUndo`. */
  readonly joins?: boolean;
}

/** How to be told of changes, and to read; the same functions for as long as a document lives. */
export type Store<Value> = readonly [
  subscribe: (tell: () => void) => () => void,
  read: () => Value,
  readOnServer: () => Value,
];

export type DocumentListener = (change: DocumentChange, origin: 'local' | 'remote') => void;

export const PRUNING: Validator<Pruning> = object<Pruning>(
  'the `pruning` export',
  'forget',
  'receive',
);

export const FIELDS: Fields<DocumentOptions<DocumentSchema>> = {
  replica: required(replicaId),
  schema: required(validator('an object', isRecord)),
  maxUndoSteps: integer(1),
  maxPendingBytes: positive,
  pruning: PRUNING,
  forgetting: PRUNING,
};
export const CHANGE_FIELDS: Fields<ChangeOptions> = { mergeUndo: flag, joins: flag };
