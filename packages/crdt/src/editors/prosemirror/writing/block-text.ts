/**
 * The draft of one block's text (block-store.ts). It has the methods of any rich text.
 *
 * The block's text is a *line* of the field's sequence: the characters between two delimiters. Edits replace
 * the parsed lines, so the draft keeps only the block's id, and asks `BlockStructure` for the line each
 * time. Concurrent edits may have deleted a delimiter. Reading leaves that as it is, and writing first
 * restores it.
 */
import { argument, integer, oneOf, text as textKind } from '@ds/internal';
import type { MarkExpansion, RichTextDraft } from '../../../document/fields/rich-text.ts';
import type { Span } from '../../../document/fields/spans.ts';
import { wordChanges } from '../../../document/fields/word-diff.ts';
import type { Item } from '../../../document/state/contents.ts';
import { type Plain, plainCopy } from '../../../encoding/plain.ts';
import { plain } from '../../../state-based/validators.ts';
import type { Line } from '../sequence/block-tree.ts';
import { STRUCTURE } from '../sequence/sequence.ts';
import type { BlockStructure } from './block-structure.ts';
import type { SequenceWriter } from './sequence-writer.ts';

interface Context {
  readonly writer: SequenceWriter;
  readonly structure: BlockStructure;
  readonly expansions: ReadonlyMap<string, MarkExpansion>;
}

export class BlockText implements RichTextDraft<string> {
  readonly #context: Context;
  readonly #block: Item;

  constructor(context: Context, block: Item) {
    this.#context = context;
    this.#block = block;
  }

  get length(): number {
    return this.toString().length;
  }

  toString(): string {
    return this.#spans.map(({ text }) => text).join('');
  }

  insert(position: number, text: string): void {
    argument('insert: the position', position, integer(0, this.length));
    this.#replace(position, position, argument('insert: the text', text, textKind));
  }

  delete(position: number, count = 1): void {
    argument('delete: the position', position, integer(0, this.length));
    argument('delete: the count', count, integer(0, this.length - position));
    this.#replace(position, position + count, '');
  }

  set(text: string): void {
    argument('set: the text', text, textKind);
    const changes = wordChanges(this.toString(), text);
    for (const { position, deleted, inserted } of changes) {
      this.#replace(position, position + deleted, inserted);
    }
  }

  mark(position: number, count: number, name: string, ...values: readonly Plain[]): void {
    const { writer, expansions } = this.#context;
    argument('mark: the position', position, integer(0, this.length));
    argument('mark: the count', count, integer(0, this.length - position));
    argument('mark: the name', name, oneOf(...expansions.keys()));
    const given = values.length > 0 ? (values[0] as Plain) : true;
    const value = plainCopy(argument('mark: the value', given, plain));
    const expansion = expansions.get(name) as MarkExpansion;
    if (count > 0) writer.mark(this.#line, position, position + count, { name, value, expansion });
  }

  get #spans(): readonly Span[] {
    return this.#context.structure.entryOf(this.#block).line?.spans ?? [];
  }

  /** The line to write to, with both delimiters. */
  get #line(): Line {
    const line = this.#context.structure.lineOf(this.#block);
    if (line === undefined) throw new TypeError('the block has children, so it cannot have text');
    return line;
  }

  #replace(from: number, to: number, text: string): void {
    if (from === to && text === '') return;
    const { writer, structure } = this.#context;
    // If one user has typed in a block while another gave it children, it is shown as a text block only
    // while it has text. Erasing all of that would make the block vanish, so it is first stored as its
    // own.
    if (text === '' && to - from === this.length) structure.pinBlank(this.#block);
    const line = this.#line;
    // A delimiter in the user's text would split the block.
    writer.replaceText(line, from, to, text.replace(STRUCTURE, '\uFFFD'));
    writer.layout.updateLine(line);
  }
}
