/** Notes to and from other programs as plain text: a line is a line, also an empty one. */
import { Fragment, type Node, type ResolvedPos, Slice } from 'prosemirror-model';
import { nodes } from './note-nodes.ts';

export function toPlainText({ content }: Slice): string {
  return content.content.map(textOf).join(content.firstChild?.isText ? '' : '\n');
}

/** Tabs separate the cells of a row, as spreadsheets expect. */
function textOf(node: Node): string {
  if (node.isText || node.isTextblock) return node.textContent;
  const isRow = node.type === nodes.nodes.table_row;
  const parts = node.children.map(textOf);
  return isRow ? parts.map((cell) => cell.replaceAll('\n', ' ')).join('\t') : parts.join('\n');
}

/** In a list each line is an item. */
export function fromPlainText(text: string, { parent }: ResolvedPos): Slice {
  const { kind = 'text' } = parent.attrs;
  const lines = text.split(/\r\n?|\n/).map((words): Node => {
    return nodes.node('line', { kind }, words === '' ? [] : [nodes.text(words)]);
  });
  return new Slice(Fragment.from(lines), 1, 1);
}
