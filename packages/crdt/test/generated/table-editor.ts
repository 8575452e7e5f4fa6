/**
 * One user of a generated history (table-histories.ts). The library is a parameter, so that the same
 * histories run with an earlier release, and with Yjs.
 */
import { ok } from 'node:assert';
import type { Node } from 'prosemirror-model';
import { EditorState, type Plugin, type Transaction } from 'prosemirror-state';
import { tableEditing } from 'prosemirror-tables';
import type { EditorView } from 'prosemirror-view';
import type * as Documents from '../../src/document.ts';
import type * as Binding from '../../src/prosemirror.ts';
import type { Choices } from './choices.ts';
import { type Cells, DRAFT_COMMANDS, draftTarget, runCommand, SCHEMAS } from './table-commands.ts';

export interface TableLibrary {
  /** Returns an update that creates a page, which is given as JSON. */
  store(cells: Cells, page: object): Uint8Array;
  open(cells: Cells, replica: number, update: Uint8Array): TableUser;
}

export interface TableUser {
  readonly editor: TableEditor;
  update(): Uint8Array;
  apply(update: Uint8Array): void;
  undo(): void;
  redo(): void;
  /** Ends an undo step. */
  pause?(): void;
  runDraft?(name: string, choose: Choices): void;
}

/** An editor without a DOM, which repairs tables as a real one does. */
export class TableEditor {
  state: EditorState;
  readonly editable = true;
  readonly #views: ReturnType<NonNullable<Plugin['spec']['view']>>[] = [];
  #ms = 0;

  constructor(cells: Cells, plugins: readonly Plugin[]) {
    this.state = EditorState.create({
      schema: SCHEMAS[cells],
      plugins: [...plugins, tableEditing()],
    });
    for (const { spec } of plugins) if (spec.view) this.#views.push(spec.view(this.view));
  }

  get view(): EditorView {
    return this as unknown as EditorView;
  }

  get doc(): Node {
    return this.state.doc;
  }

  hasFocus(): boolean {
    return false;
  }

  readonly dispatch = (change: Transaction): void => this.updateState(this.state.apply(change));

  updateState(state: EditorState): void {
    const before = this.state;
    this.state = state;
    for (const view of this.#views) view.update?.(this.view, before);
  }

  /** Runs a command at a position, and checks that the editor then shows its result. */
  run(name: string, position: number, choose: Choices): void {
    // Undo steps are grouped by time, which must not depend on the machine.
    const change = this.state.tr.setTime((this.#ms += 10_000));
    for (const step of runCommand(this.doc, name, position, choose)?.steps ?? []) change.step(step);
    if (!change.docChanged) return;
    const expected = this.state.apply(change).doc;
    this.dispatch(change);
    ok(this.doc.eq(expected), `echo: the editor shows ${this.doc} instead of ${expected}`);
  }
}

/** Describes a release of this package, given its exports. */
export function tableLibrary(
  release: Pick<typeof Documents, 'Document'> &
    Pick<typeof Binding, 'content' | 'importContent' | 'sharedContent' | 'undo' | 'redo'>,
): TableLibrary {
  const schemas = {
    blocks: { body: release.content(SCHEMAS.blocks) },
    text: { body: release.content(SCHEMAS.text) },
  };
  return {
    store(cells, page) {
      const document = new release.Document({ replica: 99, schema: schemas[cells] });
      return document.change(({ body }) => release.importContent(body, page));
    },
    open(cells, replica, update) {
      const document = new release.Document({ replica, schema: schemas[cells] });
      document.apply(update);
      const editor = new TableEditor(cells, [release.sharedContent(document, ['body'])]);
      return {
        editor,
        update: () => document.updateSince(),
        apply: (bytes) => void document.apply(bytes),
        undo: () => void release.undo(editor.state, editor.dispatch, editor.view),
        redo: () => void release.redo(editor.state, editor.dispatch, editor.view),
        runDraft(name, choose) {
          const { value } = document;
          document.change(({ body }) => {
            const target = draftTarget(body, value.body, cells, choose);
            if (target) DRAFT_COMMANDS[name]!(target);
          });
        },
      };
    },
  };
}
