/** Makes an editor's state read-only while its text is removed, or has not arrived. */
import { EditorState, type Extension, Prec, StateEffect, StateField } from '@codemirror/state';
import { EditorView } from '@codemirror/view';
import type { FieldBinding } from '../../document/bindings/field-binding.ts';

/** Lifts this file's lock from a state that is only inspected, and never shown. */
const assumeEditable = StateEffect.define<null>();

/** Returns the extension that records whether `field` was editable at a state's last transaction. */
export function editableState(field: FieldBinding): StateField<boolean> {
  return StateField.define({
    create: () => field.isEditable,
    update: (_, { effects }) => field.isEditable || effects.some((each) => each.is(assumeEditable)),
    provide: (isEditable) => readOnlyWhileRemoved(field, isEditable),
  });
}

/** Whether the application has made the editor read-only. The lock of a removed text does not count. */
export function isLocked(state: EditorState, isEditable: StateField<boolean>): boolean {
  // A facet shows only its winning input, so the binding's own lock would hide the application's.
  const withoutOwnLock = state.field(isEditable)
    ? state
    : state.update({ effects: assumeEditable.of(null), filter: false }).state;
  return withoutOwnLock.readOnly || !withoutOwnLock.facet(EditorView.editable);
}

function readOnlyWhileRemoved(field: FieldBinding, isEditable: StateField<boolean>): Extension {
  // Provides nothing otherwise, so that the application can make the editor read-only too.
  const whileRemoved =
    <Value>(value: Value) =>
    (state: EditorState): Value[] =>
      state.field(isEditable) ? [] : [value];

  return [
    Prec.highest([
      EditorState.readOnly.computeN([isEditable], whileRemoved(true)),
      EditorView.editable.computeN([isEditable], whileRemoved(false)),
    ]),
    // The editor keeps its focus, so that the user can undo the removal.
    EditorView.contentAttributes.computeN([isEditable], whileRemoved({ tabindex: '0' })),
    // `readOnly` does not stop a program's edits, and others may have pruned the removed item.
    EditorState.transactionFilter.of((transaction) =>
      !transaction.docChanged || field.isEditable ? transaction : [],
    ),
  ];
}
