import { EditorState, type Extension, type TransactionSpec } from '@codemirror/state';
import {
  EditorView,
  keymap,
  type PluginValue,
  ViewPlugin,
  type ViewUpdate,
} from '@codemirror/view';

/** Runs the extension of `sharedText` without a DOM. */
export class HeadlessView {
  state: EditorState;
  readonly #plugin: { create(view: unknown): PluginValue };
  #binding: PluginValue | undefined;

  constructor(extensions: Extension) {
    this.state = EditorState.create({ extensions });
    this.#plugin = (extensions as unknown[]).find((each) => each instanceof ViewPlugin) as never;
    this.show();
  }

  plugin(): unknown {
    return this.#binding;
  }

  /** Does what `setState` does to the previous state of a view. */
  hide(): void {
    this.#binding?.destroy?.();
    this.#binding = undefined;
  }

  /** Does what `setState` does to the next state. */
  show(): void {
    this.#binding = this.#plugin.create(this);
  }

  press(key: string): void {
    const bindings = this.state.facet(keymap).flat();
    bindings.find((each) => each.key === key)?.run?.(this as unknown as EditorView);
  }

  dispatch(spec: TransactionSpec): void {
    const transaction = this.state.update(spec);
    this.state = transaction.state;
    const update = { view: this, transactions: [transaction] } as unknown as ViewUpdate;
    for (const listener of this.state.facet(EditorView.updateListener)) listener(update);
  }
}
