/** The ProseMirror schema of a note: a title, and then lines of several kinds, and tables. */
import type { Document } from '@ds/crdt/document';
import { content } from '@ds/crdt/prosemirror';
import { type Node, Schema, type TagParseRule } from 'prosemirror-model';
import { tableNodes } from 'prosemirror-tables';
import type { LineKind, MarkName } from '../../../src/notebook.ts';
import { safeAddress } from './link-address.ts';

const rule = (tag: string, kind: LineKind): TagParseRule => {
  return { tag, attrs: { kind, done: false }, preserveWhitespace: false };
};

type TablePart = 'table' | 'table_row' | 'table_cell' | 'table_header' | 'cell_line';

export const nodes: Schema<'doc' | 'title' | 'line' | 'text' | TablePart, MarkName> = new Schema({
  nodes: {
    // A note ends with a line, so that there is always a place to write below a table.
    doc: { content: 'title (line | table)* line' },
    title: { content: 'text*', marks: '', whitespace: 'pre', toDOM: () => ['h1', 0] },
    line: {
      content: 'text*',
      whitespace: 'pre',
      definingForContent: true,
      attrs: { kind: { default: 'text' }, done: { default: false } },
      // Used for the clipboard. In the editor, the node view renders a line.
      toDOM: ({ attrs }) => {
        if (attrs.kind === 'heading') return ['h2', 0];
        if (attrs.kind === 'text') return ['p', 0];
        const { kind, done } = attrs;
        const tag = kind === 'number' ? 'ol' : 'ul';
        return [tag, ['li', { 'data-kind': kind, ...(done && { 'data-done': '' }) }, 0]];
      },
      parseDOM: [
        {
          ...rule('li[data-kind=task]', 'task'),
          getAttrs: (element) => ({ kind: 'task', done: element.hasAttribute('data-done') }),
        },
        { tag: 'li > p', skip: true },
        rule('ol > li', 'number'),
        rule('li', 'bullet'),
        ...['h1', 'h2', 'h3', 'h4', 'h5', 'h6'].map((tag) => rule(tag, 'heading')),
        rule('p', 'text'),
        rule('div', 'text'),
        { tag: 'pre', preserveWhitespace: 'full' },
      ],
    },
    ...tableNodes({ cellContent: 'cell_line+', cellAttributes: {} }),
    // The lines of a cell have no kind, and cannot be dragged.
    cell_line: {
      content: 'text*',
      whitespace: 'pre',
      toDOM: () => ['p', 0],
      parseDOM: [
        {
          tag: 'p, div, li, pre, h1, h2, h3, h4, h5, h6',
          context: 'table_cell//|table_header//',
          priority: 60,
          preserveWhitespace: false,
        },
      ],
    },
    text: {},
  },
  marks: {
    bold: {
      toDOM: () => ['strong', 0],
      parseDOM: [
        { tag: 'strong' },
        // Google Docs wraps all that it copies in a `<b>` with a normal weight.
        { tag: 'b', getAttrs: ({ style }) => style.fontWeight !== 'normal' && null },
        { style: 'font-weight', getAttrs: (weight) => /^(bold|[6-9]00)/.test(weight) && null },
      ],
    },
    italic: {
      toDOM: () => ['em', 0],
      parseDOM: [{ tag: 'em' }, { tag: 'i' }, { style: 'font-style=italic' }],
    },
    link: {
      attrs: { href: {} },
      inclusive: false,
      // Another user may have stored any address, so it is checked again when rendered.
      toDOM: ({ attrs }) => {
        const href = safeAddress(attrs.href);
        return href ? ['a', { href, title: href, rel: 'noopener noreferrer' }, 0] : ['span', 0];
      },
      parseDOM: [
        {
          tag: 'a[href]',
          getAttrs: (element) => {
            const href = safeAddress(element.getAttribute('href'));
            return href === undefined ? false : { href };
          },
        },
      ],
    },
  },
});

export const MARKS: readonly MarkName[] = ['bold', 'italic', 'link'];

/** The shared form of a note. A line can be split, joined or moved while others edit it. */
export const NOTE: { readonly body: ReturnType<typeof content> } = { body: content(nodes) };

export type Note = Document<typeof NOTE>;

/** The title of a note, or an empty string. */
export function titleOf({ value: { body } }: Note): string {
  const [first] = body;
  return first?.type === 'title' ? first.text.map(({ text }) => text).join('') : '';
}

/** Where the nth child begins. */
export function startOf(doc: Node, index: number): number {
  let position = 0;
  for (let each = 0; each < index; each += 1) position += doc.child(each).nodeSize;
  return position;
}

/** Whether the note has nothing below its title but one empty line. */
export function isUnwritten(doc: Node): boolean {
  return doc.childCount === 2 && isBlank(doc.child(1)) && doc.child(1).attrs.kind === 'text';
}

export function isBlank({ content }: Node): boolean {
  return content.size === 0;
}
