/** The node view of a line: its text, its drag handle, and a checkbox in a checklist. */
import type { Node } from 'prosemirror-model';
import type { EditorView, NodeView, ViewMutationRecord } from 'prosemirror-view';
import type { LineKind } from '../../../src/notebook.ts';

const TAGS: Partial<Record<LineKind, string>> = { heading: 'h2' };

export class LineView implements NodeView {
  readonly dom: HTMLElement = document.createElement('div');
  readonly contentDOM: HTMLElement;
  readonly #kind: LineKind;
  readonly #box: HTMLInputElement | undefined;

  constructor(node: Node, view: EditorView, position: () => number | undefined) {
    this.#kind = node.attrs.kind;
    this.dom.className = `line ${this.#kind}`;
    const grip = document.createElement('span');
    grip.className = 'grip';
    grip.title = 'Drag to move (or press Alt and an arrow key)';
    grip.contentEditable = 'false';
    this.dom.append(grip);
    if (this.#kind === 'task') {
      const box = document.createElement('input');
      box.type = 'checkbox';
      box.contentEditable = 'false';
      box.addEventListener('change', () => {
        const at = position();
        if (at !== undefined)
          view.dispatch(view.state.tr.setNodeAttribute(at, 'done', box.checked));
      });
      this.dom.append(box);
      this.#box = box;
    }
    this.contentDOM = document.createElement(TAGS[this.#kind] ?? 'p');
    this.dom.append(this.contentDOM);
    this.update(node);
  }

  update(node: Node): boolean {
    if (node.attrs.kind !== this.#kind) return false;
    this.dom.classList.toggle('done', node.attrs.done);
    if (this.#box) {
      this.#box.checked = node.attrs.done;
      this.#box.ariaLabel = node.textContent || 'Nothing yet';
    }
    return true;
  }

  /** The checkbox handles its own events. */
  stopEvent({ target }: Event): boolean {
    return target === this.#box;
  }

  ignoreMutation(mutation: ViewMutationRecord): boolean {
    return mutation.type !== 'selection' && !this.contentDOM.contains(mutation.target);
  }
}
