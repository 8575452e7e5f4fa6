/** Editors without a DOM, and the schemas that they use. */
import { type MarkSpec, type Node, type NodeSpec, Schema } from 'prosemirror-model';
import { EditorState, type Plugin, type Transaction } from 'prosemirror-state';
import type { EditorView } from 'prosemirror-view';
import { Document, pruning } from '../../src/document.ts';
import { content, sharedContent, undo } from '../../src/prosemirror.ts';

export const olderSpec: {
  nodes: Record<string, NodeSpec>;
  marks: Record<string, MarkSpec>;
} = {
  nodes: {
    doc: { content: 'block+', marks: 'comment', attrs: { lang: { default: 'en' } } },
    p: { group: 'block', content: 'inline*', attrs: { align: { default: 'left' } } },
    quote: { group: 'block', content: 'block+' },
    rule: { group: 'block' },
    image: { group: 'inline', inline: true, attrs: { src: {} } },
    text: { group: 'inline' },
  },
  marks: {
    bold: {},
    link: { attrs: { href: {} }, inclusive: false },
    comment: { attrs: { id: {} }, excludes: '' },
  },
};
export const older: Schema = new Schema(olderSpec);
export const schema: Schema = new Schema({
  nodes: {
    ...olderSpec.nodes,
    aside: { group: 'block', content: 'block+' },
    note: { group: 'inline', inline: true, content: 'text*' },
    mention: { group: 'inline', inline: true },
  },
  marks: { ...olderSpec.marks, italic: {} },
});

export const p = (...parts: readonly (string | Node)[]): Node =>
  schema.node(
    'p',
    null,
    parts.map((part) => (typeof part === 'string' ? schema.text(part) : part)),
  );

/** An editor without a DOM. */
export class HeadlessEditor {
  state: EditorState;
  /** If set, collects new states instead of applying them, as a UI framework may. */
  held: EditorState[] | undefined;
  editable = true;
  isFocused = false;
  #bound: ReturnType<NonNullable<Plugin['spec']['view']>> | undefined;

  /** @param plugins the result of `sharedContent`, and then any others */
  constructor(nodes: Schema, plugins: readonly Plugin[]) {
    this.state = EditorState.create({ schema: nodes, plugins });
    this.recreatePluginView();
  }

  get view(): EditorView {
    return this as unknown as EditorView;
  }

  get shown(): string {
    return this.state.doc.children.join(' ');
  }

  hasFocus(): boolean {
    return this.isFocused;
  }

  /** Does what a view does to its state when it is given another with other plugins. */
  hide(): void {
    this.#bound?.destroy?.();
    this.#bound = undefined;
  }

  recreatePluginView(): void {
    this.hide();
    this.#bound = this.state.plugins[0]?.spec.view?.(this.view);
  }

  readonly dispatch = (change: Transaction): void => {
    if (this.held) this.held.push(this.state.apply(change));
    else this.updateState(this.state.apply(change));
  };

  updateState(state: EditorState): void {
    const before = this.state;
    this.state = state;
    this.#bound?.update?.(this.view, before);
  }

  edit(make: Edit): void {
    this.dispatch(make(this.state.tr));
  }

  undo(): void {
    undo(this.state, this.dispatch, this.view);
  }
}

/** An editor with a document of its own. */
export class User extends HeadlessEditor {
  readonly document: Document<{ body: ReturnType<typeof content> }>;

  constructor(
    replica: number,
    nodes: Schema = schema,
    plugins: readonly Plugin[] = [],
    saved?: Uint8Array,
  ) {
    const options = { replica, schema: { body: content(nodes) }, pruning };
    const document = saved ? Document.load(saved, options) : new Document(options);
    super(nodes, [sharedContent(document, ['body']), ...plugins]);
    this.document = document;
  }
}

export type Edit = (change: Transaction) => Transaction;

export function sync(...users: readonly User[]): void {
  for (const { document } of users) {
    for (const other of users) document.apply(other.document.updateSince(document.version()));
  }
}

export async function start(
  blocks: readonly Node[],
  ann: User = new User(1),
  ben: User = new User(2),
): Promise<[User, User]> {
  await Promise.resolve();
  ann.edit((tr) => tr.replaceWith(0, tr.doc.content.size, blocks));
  ann.document.clearUndo();
  sync(ann, ben);
  return [ann, ben];
}
