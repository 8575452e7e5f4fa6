/**
 * A document that is kept in the browser, for all tabs that have it open.
 *
 * Each tab is a copy of its own, under an id that it draws when it opens the document and that is
 * never used again: neither a duplicated tab nor a copied profile can write under it. What a tab
 * changes or hears goes into a list in the browser's storage, once, and from there to the other
 * tabs, also without a network. A tab that closes leaves what is not in the list yet.
 *
 * Invariants: what is in the list can be applied, whatever else is lost; what was changed before a
 * page ends is there when the document is opened again, unless the status has said otherwise.
 */

import { type Clock, systemClock } from '@ds/clock';
import {
  callable,
  checkOptions,
  type Fields,
  name as nameKind,
  object,
  required,
  validator,
} from '@ds/internal';
import { Document } from '../document/document.ts';
import { type DocumentSchema, PRUNING } from '../document/options.ts';
import type { Pruning } from '../document/prune.ts';
import { isRecord } from '../document/schema.ts';
import { openIndexedDb } from './indexed-db.ts';
import {
  applyAll,
  PersistedDocument,
  type PersistenceProblem,
  problemOf,
} from './persisted-document.ts';
import type { TabStorage } from './tab-storage.ts';

export interface OpenDocumentOptions<S extends DocumentSchema> {
  /** Names the document in this browser. */
  readonly name: string;
  /** What it holds, as for `new Document`. */
  readonly schema: S;
  /** `pruning` of `@ds/crdt/document`, for rooms that forget. @default none */
  readonly pruning?: Pruning;
  /** @deprecated Use `pruning`. */
  readonly forgetting?: Pruning;
  /** Where tabs keep it. @default IndexedDB */
  readonly storage?: (name: string) => Promise<TabStorage>;
  /** @default systemClock */
  readonly clock?: Pick<Clock, 'setTimer'>;
  /** A number in [0, 1), for ids. @default Math.random */
  readonly random?: () => number;
}

/** More updates than these are made one when the document is opened. */
const MAX_UPDATES = 200;
const FIELDS: Fields<OpenDocumentOptions<DocumentSchema>> = {
  name: required(nameKind),
  schema: required(validator('an object', isRecord)),
  pruning: PRUNING,
  forgetting: PRUNING,
  storage: callable,
  clock: object<Pick<Clock, 'setTimer'>>('a clock', 'setTimer'),
  random: callable,
};

/**
 * Opens a document of this browser, or begins one. It always opens: where the storage cannot be
 * used, `status.problem` says why, and the document lives as long as the page.
 */
export async function openDocument<S extends DocumentSchema>(
  options: OpenDocumentOptions<S>,
): Promise<PersistedDocument<S>> {
  const given = checkOptions('openDocument', options, FIELDS as Fields<OpenDocumentOptions<S>>);
  const { name, schema, pruning = given.forgetting, storage: open = openIndexedDb } = given;
  const { clock = systemClock, random = Math.random } = given;
  let storage: TabStorage | undefined;
  let problem: PersistenceProblem | undefined;
  const updates: Uint8Array[] = [];
  let last = 0;
  try {
    storage = await open(name);
    last = await storage.exchange(0, (found) => {
      updates.push(...found);
      return { update: new Uint8Array(0), isWhole: false };
    });
  } catch (error) {
    problem = problemOf(error);
  }
  const left = storage?.left() ?? new Map<string, Uint8Array>();
  for (;;) {
    // 0 is the server's.
    const replica = 1 + Math.floor(random() * (2 ** 32 - 1));
    const document = new Document({ replica, schema, pruning });
    const stored = applyAll(document, updates);
    applyAll(document, left.values());
    if (document.version().has(replica)) continue;
    const needsCompaction = updates.length > MAX_UPDATES && document.pending === 0;
    const found = { storage, last, stored, left: [...left.keys()], needsCompaction };
    const persisted = new PersistedDocument(document, found, clock, problem);
    await persisted.settled();
    return persisted;
  }
}
