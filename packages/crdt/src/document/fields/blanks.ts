/**
 * Stores the initial values of a new map entry so that they yield to any other write.
 *
 * A reducer usually starts an absent entry from a constant, as in `days[day] ?? { cook: '', meal: '' }`.
 * Two users may do so concurrently, one to enter the cook and the other the meal, and their entries
 * merge. If the empty strings were ordinary writes, one of them could win over the other user's value.
 * Storing nothing would be wrong too, because a later schema may change the initial value.
 *
 * `Document.assign` therefore stores such a value as a *blank*: a write to a second register, which
 * is read only while the field's own register has no value.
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
    const { state } = transaction;
    return (
      !transaction.hasCreated(item) ||
      (latest(state.writes(item, this.#fieldKey)) ?? latest(state.writes(item, this.#key))) !==
        undefined
    );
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
}
