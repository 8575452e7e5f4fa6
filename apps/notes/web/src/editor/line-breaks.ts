/**
 * Keeps the line breaks in pasted HTML. A note stores one as `\n`, which ProseMirror's parser would turn
 * into a space, so another character stands for it until the HTML is parsed.
 */
import { Fragment, type Node, Slice } from 'prosemirror-model';
import { Plugin } from 'prosemirror-state';
import { nodes } from './note-nodes.ts';

const LINE_SEPARATOR = '\u2028';
const BLOCKS = 'p, div, li, ul, ol, table, h1, h2, h3, h4, h5, h6';

function markBreaks(html: string): string {
  // The clipboard's HTML of a note has no other newlines than its line breaks.
  if (html.includes('data-pm-slice')) html = html.replaceAll('\n', LINE_SEPARATOR);
  const { body } = new DOMParser().parseFromString(html, 'text/html');
  for (const br of body.querySelectorAll('br')) {
    const block = br.closest(BLOCKS) ?? body;
    const rest = new Range();
    rest.selectNodeContents(block);
    rest.setStartAfter(br);
    // A browser shows no break at the end of a block, and the parser separates blocks by itself.
    const isBetweenBlocks =
      br.nextElementSibling === br.nextSibling && br.nextElementSibling?.matches(BLOCKS);
    if (rest.toString().trim() !== '' && !isBetweenBlocks) br.replaceWith(LINE_SEPARATOR);
  }
  return body.innerHTML;
}

function restoreBreaks(content: Fragment): Fragment {
  const restore = (node: Node): Node =>
    node.isText
      ? nodes.text(node.textContent.replace(/ ?\u2028 ?/g, '\n'), node.marks)
      : node.copy(restoreBreaks(node.content));
  return Fragment.from(content.content.map(restore));
}

export const pastingLineBreaks: Plugin = new Plugin({
  props: {
    transformPastedHTML: markBreaks,
    transformPasted: ({ content, openStart, openEnd }) =>
      new Slice(restoreBreaks(content), openStart, openEnd),
  },
});
