/** Adding, changing, removing and following links. */
import type { ResolvedPos } from 'prosemirror-model';
import { type Command, Plugin } from 'prosemirror-state';
import { safeAddress } from './link-address.ts';
import { nodes } from './note-nodes.ts';

const { link } = nodes.marks;
const QUESTION = 'Link address (leave empty to remove the link)';
const REJECTION = 'The address must start with https://, http:// or mailto:';

/** Asks for the address of the selection, or of the link at the cursor. Elsewhere, inserts it. */
export const editLink: Command = ({ doc, selection, tr }, dispatch) => {
  const { $from } = selection;
  const { from, to } = (selection.empty && linkAround($from)) || selection;
  const empty = from === to;
  if (!$from.parent.type.allowsMarkType(link)) return false;
  if (dispatch === undefined) return true;
  const current = empty ? undefined : link.isInSet(doc.nodeAt(from)?.marks ?? []);
  let answer = prompt(QUESTION, current?.attrs.href ?? '');
  while (answer && !safeAddress(answer)) answer = prompt(REJECTION, answer);
  if (answer === null) return true;
  const href = safeAddress(answer);
  if (href === undefined) dispatch(tr.removeMark(from, to, link));
  else if (empty) dispatch(tr.insert(from, nodes.text(href, [link.create({ href })])));
  else dispatch(tr.addMark(from, to, link.create({ href })));
  return true;
};

/** The range of the link that the position is in or touches. Other marks may split it into nodes. */
function linkAround($at: ResolvedPos): { from: number; to: number } | undefined {
  const mark =
    link.isInSet($at.nodeAfter?.marks ?? []) ?? link.isInSet($at.nodeBefore?.marks ?? []);
  if (mark === undefined) return undefined;
  let [from, to] = [$at.start(), $at.start()];
  for (const node of $at.parent.children) {
    const isLinked = mark.isInSet(node.marks);
    if (!isLinked && from < to && to >= $at.pos) break;
    to += node.nodeSize;
    if (!isLinked) from = to;
  }
  return { from, to };
}

/** A plain click places the cursor, so a click with Ctrl or Cmd follows the link. */
export const followingLinks: Plugin = new Plugin({
  props: {
    handleClick(_view, _position, { target, ctrlKey, metaKey }) {
      const href = safeAddress((target as Element).closest('a')?.href);
      if (href === undefined || !(ctrlKey || metaKey)) return false;
      open(href, '_blank', 'noopener,noreferrer');
      return true;
    },
  },
});
