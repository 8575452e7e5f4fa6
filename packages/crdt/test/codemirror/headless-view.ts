import { EditorState, type Extension, type TransactionSpec } from '@codemirror/state';
import { EditorView, ViewPlugin, type ViewUpdate } from '@codemirror/view';

/** Runs the extension of `sharedText` without a DOM. */
export class HeadlessView {
  state: EditorState;
  readonly #binding: unknown;

  constructor(extensions: Extension) {
    this.state = EditorState.create({ extensions });
    const plugin = (extensions as unknown[]).find((each) => each instanceof ViewPlugin);
    this.#binding = (plugin as unknown as { create(view: unknown): unknown }).create(this);
  }

  plugin(): unknown {
    return this.#binding;
  }

  dispatch(spec: TransactionSpec): void {
    const transaction = this.state.update(spec);
    this.state = transaction.state;
    const update = { view: this, transactions: [transaction] } as unknown as ViewUpdate;
    for (const listener of this.state.facet(EditorView.updateListener)) listener(update);
  }
}
