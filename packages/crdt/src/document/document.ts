/**
 * A document that many people edit at once, each in a copy of their own: lists, maps, sets, texts,
 * counters and values, as its schema says (schema.ts).
 *
 * All that one call of `change` does is one transaction: one update, one event, one step of undo.
 * Copies that apply the same updates, in any order and any number of times, end with the same
 * value. It is what it would be had people made their changes one after the other (state.ts).
 *
 * Cost, for n items of a list: a change O(log n); reading `value` after it O(n) for the lists that
 * it lies in, and nothing for all others. History takes some 10 bytes for each change, until it is
 * forgotten (pruning.ts).
 */
import {
  argument,
  bytes as bytesKind,
  callable,
  checkOptions,
  type Fields,
  integer,
  positive,
  required,
} from '@ds/internal';
import { CrdtError, malformed } from '../errors.ts';
import { Listeners } from '../listeners.ts';
import { exceeds } from '../sync/version-vector.ts';
import { type VersionVector, versionVector } from '../text/update.ts';
import { replicaId } from '../validators.ts';
import type { ReplicaState } from './base-snapshot.ts';
import { BASE, Commits } from './commits.ts';
import { ChangeEvent } from './document-change.ts';
import { readItem } from './list.ts';
import { OperationWriter } from './operation.ts';
import {
  CHANGE_FIELDS,
  type ChangeOptions,
  type DocumentListener,
  type DocumentOptions,
  type DocumentSchema,
  FIELDS,
  type Store,
} from './options.ts';
import { replayUnderNewId } from './reassign-replica.ts';
import { bind, type DraftOf, type Field, type ValueOf } from './schema.ts';
import { isArchive, readArchive, writeArchive } from './serialize.ts';
import { State, type Touched } from './state.ts';
import { Transaction } from './transaction.ts';
import { type Step, UndoStack } from './undo-stack.ts';
import { Inbox, updateFor, updateOf } from './update.ts';

/** What functions of this package that are not methods see of a document. */
export let partsOf: <S extends DocumentSchema>(document: Document<S>) => DocumentParts;

export interface DocumentParts {
  readonly state: State;
  readonly commits: Commits;
  /** Puts another copy in the place of all that is here. */
  begin(copy: ReplicaState): void;
  /** As `Document.change`. */
  change(act: (transaction: Transaction) => void, mergeUndo: boolean): Uint8Array;
}

export class Document<S extends DocumentSchema> {
  static {
    partsOf = (document) => ({
      state: document.#state,
      commits: document.#commits,
      begin: (copy) => document.#begin(copy),
      change: (act, mergeUndo) => document.#change(act, mergeUndo),
    });
  }

  readonly replica: number;
  readonly #options: DocumentOptions<S>;
  #commits!: Commits;
  #state!: State;
  #inbox!: Inbox;
  #writer!: OperationWriter;
  readonly #field: Field;
  #steps!: UndoStack;
  /** The first of our events that the others know we may still revert. */
  #undoFloor = 0;
  readonly #listeners: Listeners<Parameters<DocumentListener>> = new Listeners();
  /**
   * Commits made here that no update has held yet. A change that throws leaves some, without which
   * others could not apply the next one.
   */
  #unsent: number[] = [];
  /** What listeners are being told of. */
  #currentEvent: ChangeEvent | undefined;
  #isChanging = false;

  constructor(options: DocumentOptions<S>) {
    const given = checkOptions('Document', options, FIELDS as Fields<DocumentOptions<S>>);
    this.replica = given.replica;
    this.#options = { ...given, pruning: given.pruning ?? given.forgetting };
    this.#field = bind(given.schema);
    const commits = new Commits();
    this.#begin({ commits, state: new State(commits) });
  }

  /**
   * A document from {@link save}d bytes, with its whole history.
   * @throws {CrdtError} `CRDT_MALFORMED` for damaged bytes, `CRDT_FORMAT` for those of a version
   * that this one does not know.
   */
  static load<S extends DocumentSchema>(
    bytes: Uint8Array,
    options: DocumentOptions<S>,
  ): Document<S> {
    const document = new Document(options);
    readArchive(
      argument('Document.load: the bytes', bytes, bytesKind),
      (update) => void document.#receive(update),
    );
    return document;
  }

  /** The document with its whole history, as bytes for {@link Document.load}. */
  save(): Uint8Array {
    this.#checkIdle('save');
    return writeArchive(updateFor(this.#commits, new Map()));
  }

  /**
   * The document as plain JavaScript, not to be changed. Parts in which nothing has changed are the
   * same objects as the last time.
   */
  get value(): ValueOf<S> {
    return readItem(this.#state, this.#state.root, this.#field) as ValueOf<S>;
  }

  /**
   * Calls `edit` with a draft to change, all at once: one update, one event, one step of undo. If
   * it throws, what it did is taken back. Returns the update to send to others.
   */
  change(edit: (draft: DraftOf<S>) => unknown, options: ChangeOptions = {}): Uint8Array {
    argument('change: the callback', edit, callable);
    const { joins = false, mergeUndo = joins } = checkOptions('change', options, CHANGE_FIELDS);
    return this.#change((transaction) => {
      const draft = this.#field.draft(transaction, this.#state.root);
      assertSynchronous(edit(draft as DraftOf<S>));
    }, mergeUndo);
  }

  get canUndo(): boolean {
    return this.#steps.canUndo;
  }

  get canRedo(): boolean {
    return this.#steps.canRedo;
  }

  /**
   * Takes back the last change that was made through this copy, whatever others did since; theirs
   * stay. Returns the update to send; empty when there is nothing to undo.
   */
  undo(): Uint8Array {
    return this.#revert('undo', () => this.#steps.undo());
  }

  /** Does again what was last undone. */
  redo(): Uint8Array {
    return this.#revert('redo', () => this.#steps.redo());
  }

  /**
   * From now on {@link undo} goes back no further than here, as after a template was filled in.
   * @param edits or than so many {@link edits} of this copy
   */
  clearUndo(edits: number = this.edits): void {
    this.#steps.clear(argument('clearUndo: the edits', edits, integer(0)));
  }

  /**
   * Applies what others did, and keeps what comes too early until the rest arrives. Returns up to
   * which event of each replica it told.
   * @throws {CrdtError} `CRDT_MALFORMED` for bytes that are no update of a document; what came
   * before the fault is applied. `CRDT_LIMIT` when too much waits for something else.
   * `CRDT_REPLICA_TAKEN` when two copies use one replica id; all else is applied.
   */
  apply(update: Uint8Array): VersionVector {
    argument('apply: the update', update, bytesKind);
    if (isArchive(update)) throw malformed('a saved document: use Document.load');
    return this.#act('apply', 'remote', () => this.#receive(update));
  }

  /**
   * This document under another id, after {@link apply} said that somebody else uses this one's.
   * What was changed here since the two copies parted is changed again under the new id. Go on with
   * what is returned, and leave this copy.
   */
  withNewReplicaId(options: { readonly replica: number }): Document<S> {
    const { replica } = checkOptions('withNewReplicaId', options, { replica: required(replicaId) });
    if (replica === this.replica) throw new RangeError('replica must be a new id');
    this.#checkIdle('withNewReplicaId');
    const replacement = new Document({ ...this.#options, replica });
    const until = new Map(this.version());
    until.set(this.replica, this.#inbox.conflictAt ?? this.edits);
    replacement.apply(updateFor(this.#commits, new Map(), { until }));
    const from = { replica: this.replica, sequence: replacement.version().get(this.replica) ?? 0 };
    replayUnderNewId(this.#commits, replacement.#commits, from, (act) =>
      replacement.#transact(act),
    );
    return replacement;
  }

  /** How many commits wait for something that has not arrived. */
  get pending(): number {
    return this.#inbox.pending;
  }

  /** How many events this copy has made. */
  get edits(): number {
    return this.#commits.graph.count(this.replica);
  }

  /**
   * What is known here: of each replica how many events. With `after` it tells only of the replicas
   * that made any but the first `after` events that became known here.
   */
  version(after?: number): VersionVector {
    return this.#commits.graph.counts(after);
  }

  /**
   * Everything that is known here and that `known` lacks, as one update; empty when there is
   * nothing. With `maxBytes` it ends soon after that many bytes, and the next call gives the rest.
   * Pass `after` when `known` surely holds the first `after` events known here: it saves a search.
   */
  updateSince(known: VersionVector = new Map(), maxBytes?: number, after?: number): Uint8Array {
    argument('updateSince: the version', known, versionVector);
    if (maxBytes !== undefined) argument('updateSince: maxBytes', maxBytes, positive);
    this.#checkIdle('updateSince');
    return updateFor(this.#commits, known, { maxBytes, after });
  }

  /**
   * The document as it was for somebody who knew what `known` counts: what {@link known} returned,
   * here or elsewhere. Cost: O(history up to there).
   * @throws {RangeError} when not all of that is known here.
   */
  at(known: VersionVector): ValueOf<S> {
    argument('at: the version', known, versionVector);
    const past = new Document(this.#options);
    past.apply(updateFor(this.#commits, new Map(), { until: known }));
    if (past.pending > 0 || exceeds(known, past.version())) {
      throw new RangeError('unknown version');
    }
    return past.value;
  }

  /**
   * Forgets the changes, and all that was deleted, before what every copy has: what is still to
   * come will follow on that. What is kept is what they led to. Here nothing changes, but what is
   * saved and sent is smaller from now on, and so is the memory of who loads it. {@link at} reads
   * no earlier version. Others need not forget the same. Returns how many events were forgotten.
   *
   * `reports` holds, by its replica id, for each other copy that may still edit or has changes on
   * their way, what it said last that it knew: its own {@link known}. Nobody's may be missing: what
   * a copy that was left out does without what is forgotten is refused with `CRDT_FORGOTTEN`. What
   * any of these copies can still undo is kept. Cost: O(n log n) for all that this copy has heard.
   * @throws {TypeError} for a document that was made without `pruning`.
   */
  prune(reports: ReadonlyMap<number, VersionVector>): number {
    const { pruning } = this.#options;
    if (!pruning) throw new TypeError('the `pruning` option is required');
    this.#checkIdle('forget');
    const sequence = this.#steps.first ?? this.edits;
    return pruning.forget(this.#commits, reports, { replica: this.replica, sequence });
  }

  /**
   * A name for an item of a list, as `value` shows it: the same in all copies, for as long as it
   * lives. React takes it as `key`.
   */
  keyOf(item: object): string {
    const found = this.#state.shownAs(item);
    if (found === undefined) {
      throw new TypeError('keyOf takes a list item from `value`');
    }
    const { graph } = this.#commits;
    return `${graph.replicaOf(found.id)}.${graph.sequenceOf(found.id)}`;
  }

  /**
   * What React needs to show this document, and again when it has changed:
   * `useSyncExternalStore(...document.store)` returns {@link value}.
   */
  readonly store: Store<ValueOf<S>> = [
    (tell) => this.onChange(() => tell()),
    () => this.value,
    () => this.value,
  ];

  /**
   * Calls `listener` after each change, made here or elsewhere, until the returned function is
   * called.
   */
  onChange(listener: DocumentListener): () => void {
    return this.#listeners.add(listener);
  }

  /** @deprecated Use {@link version}. */
  known(after?: number): VersionVector {
    return this.version(after);
  }

  /** @deprecated Use {@link prune}. */
  forget(reports: ReadonlyMap<number, VersionVector>): number {
    return this.prune(reports);
  }

  /** @deprecated Use {@link withNewReplicaId}. */
  renewed(options: { readonly replica: number }): Document<S> {
    return this.withNewReplicaId(options);
  }

  #begin({ commits, state }: ReplicaState): void {
    const { replica, maxUndoSteps = 1000, maxPendingBytes = 16 * 2 ** 20 } = this.#options;
    this.#commits = commits;
    this.#state = state;
    this.#inbox = new Inbox(commits, state, replica, maxPendingBytes);
    this.#steps = new UndoStack(maxUndoSteps);
    this.#writer = new OperationWriter(commits.graph, commits.fieldsOf(replica));
    this.#unsent = [];
  }

  #receive(update: Uint8Array): VersionVector {
    if (update[0] !== BASE) return this.#inbox.receive(update);
    const { pruning } = this.#options;
    if (!pruning) {
      throw new CrdtError('CRDT_FORMAT', 'the `pruning` option is required');
    }
    const { copy, counts, rest } = pruning.receive(update, this.version());
    if (copy) this.#begin(copy);
    return new Map([...counts, ...this.#inbox.receive(rest)]);
  }

  #change(act: (transaction: Transaction) => void, mergeUndo: boolean): Uint8Array {
    const first = this.edits;
    return this.#edit('change', () => {
      let count = 0;
      try {
        this.#transact((transaction) => {
          act(transaction);
          count = this.edits - first;
          const kept = this.#steps.first ?? first;
          // Tells those who forget from where on this copy may still take something back.
          if (this.#options.pruning && count > 0 && kept > this.#undoFloor) {
            transaction.write(this.#state.root, '', (this.#undoFloor = kept));
          }
        });
        this.#steps.add({ first, count }, mergeUndo);
      } catch (error) {
        count = this.edits - first;
        if (count > 0) this.#transact((transaction) => transaction.revert(first, count));
        throw error;
      }
    });
  }

  #revert(who: string, next: () => Step | undefined): Uint8Array {
    return this.#edit(who, () =>
      this.#transact((transaction) => {
        for (const { first, count } of next() ?? []) transaction.revert(first, count);
      }),
    );
  }

  /** Changes the document here. Returns the update to send. */
  #edit(who: string, edit: () => void): Uint8Array {
    const before = this.#unsent.length;
    let told: number[] = [];
    try {
      this.#act(who, 'local', () => {
        edit();
        if (this.#unsent.length > before) told = this.#unsent.splice(0);
      });
    } catch (error) {
      // A listener threw: nobody gets this update, so the next one holds it.
      this.#unsent.unshift(...told);
      throw error;
    }
    return updateOf(...told.map((index) => this.#commits.bytesOf(index)));
  }

  /** Makes one commit, if `act` changes anything; also when it throws. */
  #transact(act: (transaction: Transaction) => void): void {
    const commits = this.#commits;
    const transaction = new Transaction(this.#state, commits, this.replica, this.#writer);
    try {
      act(transaction);
    } finally {
      if (transaction.finish()) {
        this.#inbox.hasEdited = true;
        this.#unsent.push(commits.length - 1);
      }
    }
  }

  /** Changes the document, and tells of it, also when `act` throws. */
  #act<Result>(who: string, origin: 'local' | 'remote', act: () => Result): Result {
    this.#checkIdle(who);
    this.#currentEvent?.settle();
    const { graph } = this.#commits;
    const start = graph.length;
    let touched: Touched[] = [];
    this.#state.touched = this.#listeners.all.size > 0 ? touched : undefined;
    this.#isChanging = true;
    try {
      return act();
    } finally {
      this.#isChanging = false;
      this.#state.touched = undefined;
      const now = this.#commits.graph;
      // All of it is new to a copy that has caught up with those who forget.
      if (now !== graph) touched = [{ item: this.#state.root, key: '' }];
      if ((now !== graph || now.length > start) && this.#listeners.all.size > 0) {
        const before = this.#currentEvent;
        this.#currentEvent = new ChangeEvent(this.#state, now, touched, start);
        try {
          this.#listeners.emit([[this.#currentEvent, origin]]);
        } finally {
          this.#currentEvent = before;
        }
      }
    }
  }

  #checkIdle(who: string): void {
    if (this.#isChanging) throw new TypeError(`${who} must not be called within a change`);
  }
}

/** What is awaited would come when the transaction is over. */
function assertSynchronous(result: unknown): void {
  if (typeof (result as { then?: unknown } | undefined)?.then !== 'function') return;
  // It may fail as well when it goes on. Whoever called is told of the first mistake.
  Promise.resolve(result).catch(() => {});
  throw new TypeError('change: the callback must not await');
}
