/**
 * Stores a given value that equals the field's initial one so that it yields to any other write.
 *
 * A reducer usually starts an absent entry from a constant, as in `days[day] ?? { cook: '', meal: '' }`.
 * Two users may do so concurrently, one to enter the cook and the other the meal, and their entries
 * merge. If the empty strings were ordinary writes, one of them could win over the other user's value.
 * Storing nothing would be wrong too, because a later schema may change the initial value.
 *
 * `Document.assign` therefore stores such a value as a *blank*: a write to a second register, which
 * is read only while the field's own register has no value. A draft does the same for a part of an
 * object that it assigns to an existing item, unless the replica has read that item (`assignPart`).
 */
import type { Validator } from '@ds/internal';
import { isCopyOf, type Plain } from '../../encoding/plain.ts';
import type { Transaction } from '../changes/transaction.ts';
import { type Item, latest } from '../state/contents.ts';
import type { State } from '../state/state.ts';

/** The blank of one register field. */
export class Blank<Value extends Plain> {
  readonly #fieldKey: string;
  readonly #initial: Value;
  readonly #accepted: Validator;
  readonly #key: string;

  constructor(fieldKey: string, initial: Value, accepted: Validator) {
    this.#fieldKey = fieldKey;
    this.#initial = initial;
    this.#accepted = accepted;
    this.#key = `${fieldKey}// blank`;
  }

  /** Returns the value that the field starts from: its blank, or else the schema's initial value. */
  read(state: State, item: Item): Value {
    const blank = latest(state.writes(item, this.#key));
    return blank && this.#accepted.accepts(blank.value) ? (blank.value as Value) : this.#initial;
  }

  /**
   * Whether the field has a value to compare an assignment with. Only in a new item does it have none,
   * until it is written: there even the initial value is stored, because a later schema may change it.
   * In an older item, writing an unchanged initial value would override a concurrent edit.
   */
  isSettled(transaction: Transaction, item: Item): boolean {
    return !transaction.hasCreated(item) || this.#isStored(transaction.state, item);
  }

  /** Stores the initial value as a blank, unless the field already has a stored value. */
  pin(transaction: Transaction, item: Item): void {
    if (!this.#isStored(transaction.state, item)) transaction.write(item, this.#key, this.#initial);
  }

  /** Stores `value` as a blank if it is the initial value. Returns whether it did. */
  assign(transaction: Transaction, entry: Item, value: unknown): boolean {
    if (!isCopyOf(this.#initial, value)) return false;
    // An entry whose creation was undone comes back with the edits that others had made to it. A
    // blank would yield to those, and the document would then differ from the assigned state.
    if (latest(transaction.state.writes(entry, this.#fieldKey))) return false;

    transaction.write(entry, this.#key, this.#initial);
    return true;
  }

  #isStored(state: State, item: Item): boolean {
    const write = latest(state.writes(item, this.#fieldKey));
    return (write ?? latest(state.writes(item, this.#key))) !== undefined;
  }
}
