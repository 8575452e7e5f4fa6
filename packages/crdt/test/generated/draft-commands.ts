/**
 * Edits that a program makes to `content()` through a draft. Each is also made on plain blocks, which
 * must then equal the value: a draft changes only the blocks that it names.
 */
import type { Node } from 'prosemirror-model';
import type {
  Block,
  BlocksDraft,
  GivenBlock,
} from '../../src/editors/prosemirror/sequence/blocks.ts';
import type { Choices } from './choices.ts';
import { editorSchema, randomBlocks } from './editor-commands.ts';
import { isRefused } from './refusals.ts';

export interface PlainBlock {
  type: string;
  text: string;
  children: PlainBlock[];
}

/** The top level or the children of a container, in each of its three forms. */
interface Siblings {
  readonly type: string;
  readonly path: readonly number[];
  readonly value: readonly Block[];
  readonly model: PlainBlock[];
  draft(): BlocksDraft;
  assign(blocks: readonly unknown[]): void;
}

type DraftCommand = (choose: Choices, lists: readonly Siblings[]) => void;

export function plainBlocks(blocks: readonly Block[]): PlainBlock[] {
  return blocks.map(({ type, text, children }) => ({
    type,
    text: text.map((span) => span.text).join(''),
    children: plainBlocks(children),
  }));
}

export function givenBlock({ type, isTextblock, textContent, children }: Node): GivenBlock {
  return {
    type: type.name,
    ...(isTextblock ? { text: textContent } : { children: children.map(givenBlock) }),
  };
}

/** Returns the lists of blocks in `value`, apart from those of tables, whose shape is constrained. */
export function listsOf(
  root: { readonly body: BlocksDraft },
  value: readonly Block[],
  model: PlainBlock[],
): Siblings[] {
  const within = (list: Siblings): Siblings[] => [
    list,
    ...list.value.flatMap(({ type, children }, index) => {
      if (!['quote', 'list', 'item'].includes(type) || list.model[index]!.text !== '') return [];
      return within({
        type,
        path: [...list.path, index],
        value: children,
        model: list.model[index]!.children,
        draft: () => list.draft().at(index).children,
        assign: (blocks) => list.draft().set(index, { children: blocks as GivenBlock[] }),
      });
    }),
  ];
  const assign = (body: unknown): unknown => Object.assign(root, { body });
  return within({ type: 'doc', path: [], value, model, draft: () => root.body, assign });
}

function newBlock(choose: Choices, parent: string): PlainBlock {
  const plain = ({ type, isTextblock, textContent, children }: Node): PlainBlock => ({
    type: type.name,
    text: isTextblock ? textContent : '',
    children: isTextblock ? [] : children.map(plain),
  });
  const line = (): Node => editorSchema.node('p', null, editorSchema.text(choose.word()));
  const item = (): Node => editorSchema.node('item', null, line());
  if (parent === 'list') return plain(item());
  const isList = choose.oneIn(3);
  return plain(
    isList ? editorSchema.node('list', null, [item(), item()]) : randomBlocks(choose)[0]!,
  );
}

/** Runs a command on any one block, which it gets by index or as its value. */
function onBlock(
  command: (
    choose: Choices,
    at: { list: Siblings; index: number; which: number | Block },
    lists: readonly Siblings[],
  ) => void,
): DraftCommand {
  return (choose, lists) => {
    const blocks = lists.flatMap((list) => list.value.map((_, index) => ({ list, index })));
    if (blocks.length === 0) return;
    const { list, index } = choose.of(blocks);
    command(choose, { list, index, which: choose.oneIn(2) ? index : list.value[index]! }, lists);
  };
}

export const DRAFT_COMMANDS: Readonly<Record<string, DraftCommand>> = {
  insertInDraft(choose, lists) {
    const { type, model, draft } = choose.of(lists);
    const index = choose.upTo(model.length);
    const blocks = choose.several(1, 2, () => newBlock(choose, type));
    draft().insert(index, ...blocks);
    model.splice(index, 0, ...blocks);
  },

  deleteInDraft: onBlock((_, { list, index, which }) => {
    list.draft().delete(which);
    list.model.splice(index, 1);
  }),

  filterInDraft(choose, lists) {
    const { value, model, assign } = choose.of(lists);
    const isKept = value.map(() => !choose.oneIn(3));
    assign(value.filter((_, index) => isKept[index]));
    model.splice(0, model.length, ...model.filter((_, index) => isKept[index]));
  },

  replaceInDraft: onBlock((choose, { list, index, which }) => {
    const block = newBlock(choose, list.type);
    if (!isRefused(() => list.draft().set(which, block))) list.model[index] = block;
  }),

  typeInDraft: onBlock((choose, { list, index, which }) => {
    const block = list.model[index]!;
    if (!editorSchema.nodes[block.type]?.isTextblock || block.children.length > 0) return;
    const position = choose.of([0, block.text.length]);
    const word = choose.word();
    list.draft().at(which).text.insert(position, word);
    block.text = block.text.slice(0, position) + word + block.text.slice(position);
  }),

  moveInDraft: onBlock((choose, { list, index }, lists) => {
    const path = [...list.path, index];
    const targets = lists.filter(
      (each) =>
        (each.type === 'list') === (list.type === 'list') &&
        !path.every((step, nth) => step === each.path[nth]),
    );
    const target = choose.of(targets);
    const draft = target.draft();
    const [block] = list.model.splice(index, 1);
    const to = choose.upTo(target.model.length);
    draft.move(list.value[index]!, to);
    target.model.splice(to, 0, block!);
  }),

  reverseInDraft(choose, lists) {
    const { value, model, assign } = choose.of(lists);
    const reversed = (choose.oneIn(2) ? value : structuredClone(value)).toReversed();
    if (!isRefused(() => assign(reversed))) model.reverse();
  },
};
