/**
 * How the cost of a keystroke and of bold grows with a document's size and history. The editors have
 * no DOM, so the time is that of the binding, its CRDT and ProseMirror's state.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import type { EditorState, PluginView, Transaction } from 'prosemirror-state';
import type { EditorView } from 'prosemirror-view';
import type { Measurements } from '../contender.ts';
import { cpuMs } from '../timing.ts';
import type { Kit, RecordingReplica, Replica } from './editor-kit.ts';

interface Scale {
  readonly paragraphs: number;
  readonly pastEdits: number;
}

const SCALES: Readonly<Record<string, Scale>> = {
  '20 pages': { paragraphs: 200, pastEdits: 2_000 },
  '10x size': { paragraphs: 2_000, pastEdits: 2_000 },
  '10x history': { paragraphs: 200, pastEdits: 20_000 },
};
/** Fixed counts, so that a faster binding does not end up with a longer history. */
const COUNTS = { keystroke: 400, bold: 100 } as const;
const WARM_UP_RUNS = 3;
const COSTS = ['local keystroke', 'remote keystroke', 'local bold', 'remote bold'];
const PARAGRAPH = 'The quick brown fox jumps over the lazy dog, too. '.repeat(6);
const WORD = 6;

const rowName = (scale: string, cost: string): string => `headless, ${scale}: ${cost}`;

export const GROWTH_ROWS: readonly string[] = Object.keys(SCALES).flatMap((scale) =>
  COSTS.map((cost) => rowName(scale, cost)),
);

/** The part of an `EditorView` that the bindings use. */
export class HeadlessEditor {
  state: EditorState;
  readonly editable = true;
  readonly #kit: Kit;
  readonly #pluginViews: (PluginView | undefined)[] = [];
  #jumps = 0;

  constructor(kit: Kit, { plugins }: Replica) {
    this.#kit = kit;
    this.state = kit.state.EditorState.create({ schema: kit.schema, plugins });
    for (const { spec } of plugins) this.#pluginViews.push(spec.view?.(this.#view));
  }

  hasFocus(): boolean {
    return false;
  }

  dispatch(change: Transaction): void {
    const before = this.state;
    this.state = before.apply(change);
    for (const each of this.#pluginViews) each?.update?.(this.#view, before);
  }

  /** Moves the cursor into another paragraph, at least a word from its start. */
  jump(): void {
    const { doc, tr } = this.state;
    const step = ++this.#jumps * 7_919;
    const start = doc.resolve(0).posAtIndex(step % doc.childCount) + 1;
    const position = start + WORD + (step % (PARAGRAPH.length - WORD));
    this.dispatch(tr.setSelection(this.#kit.state.TextSelection.create(doc, position)));
  }

  keystroke(): void {
    this.dispatch(this.state.tr.insertText('x'));
  }

  backspace(): void {
    const { tr, selection } = this.state;
    this.dispatch(tr.delete(selection.head - 1, selection.head));
  }

  /** Toggles bold for the word before the cursor. */
  bold(): void {
    const { doc, tr, selection, schema } = this.state;
    const range = [selection.head - WORD, selection.head, schema.mark('strong')] as const;
    this.dispatch(doc.rangeHasMark(...range) ? tr.removeMark(...range) : tr.addMark(...range));
  }

  get #view(): EditorView {
    return this as unknown as EditorView;
  }
}

/** @param contender names the files in which its documents are kept for the later rounds */
export function growthMeasurements<R extends RecordingReplica>(
  kit: Kit,
  open: (id: number) => R,
  contender: string,
): Measurements {
  async function openEditor(id: number, history?: Uint8Array) {
    const replica = open(id);
    if (history) replica.apply(history);
    const editor = new HeadlessEditor(kit, replica);
    await Promise.resolve();
    return { replica, editor };
  }

  /** Each 20 past edits are nine keystrokes, their deletion, and bold on and off. The size stays. */
  async function writeHistory({ paragraphs, pastEdits }: Scale): Promise<Uint8Array> {
    const { replica, editor } = await openEditor(1);
    const blocks = Array.from({ length: paragraphs }, () =>
      kit.schema.node('paragraph', null, kit.schema.text(PARAGRAPH)),
    );
    editor.dispatch(editor.state.tr.replaceWith(0, editor.state.doc.content.size, blocks));

    for (let edits = 0; edits < pastEdits; edits += 20) {
      editor.jump();
      for (let key = 0; key < 9; key += 1) editor.keystroke();
      for (let key = 0; key < 9; key += 1) editor.backspace();
      editor.bold();
      editor.bold();
    }
    return replica.updateFor(open(2));
  }

  async function historyOf(scale: Scale): Promise<Uint8Array> {
    const { folder } = parseArgs({ strict: false }).values;
    const file = join(folder as string, `${contender}-${scale.paragraphs}-${scale.pastEdits}`);
    if (!existsSync(file)) writeFileSync(file, await writeHistory(scale));
    return new Uint8Array(readFileSync(file));
  }

  /** Returns the mean CPU time of each of the {@link COSTS}. */
  async function measure(scale: Scale): Promise<Record<string, number>> {
    const history = await historyOf(scale);
    const writer = await openEditor(2, history);
    const reader = await openEditor(3, history);
    const takeUpdate = writer.replica.recordUpdates();
    reader.editor.jump();

    const costs: Record<string, number> = {};
    for (const edit of ['keystroke', 'bold'] as const) {
      const count = COUNTS[edit];
      const updates: Uint8Array[] = [];
      const localMs = cpuMs(() => {
        for (let nth = 0; nth < count; nth += 1) {
          if (edit === 'bold' || nth % 20 === 0) writer.editor.jump();
          writer.editor[edit]();
          updates.push(takeUpdate());
        }
      });
      const remoteMs = cpuMs(() => {
        for (const update of updates) reader.replica.apply(update);
      });
      costs[`local ${edit}`] = localMs / count;
      costs[`remote ${edit}`] = remoteMs / count;
    }

    if (!writer.editor.state.doc.eq(reader.editor.state.doc)) throw new Error('the editors differ');
    return costs;
  }

  let warmUpRuns = 0;
  const rows = Object.entries(SCALES).flatMap(([name, scale]) => {
    let costs: Record<string, number> | undefined;
    const read = async (cost: string): Promise<number> => {
      for (; warmUpRuns < WARM_UP_RUNS; warmUpRuns += 1) await measure(SCALES['20 pages'] as Scale);
      costs ??= await measure(scale);
      return costs[cost] as number;
    };
    return COSTS.map((cost) => [rowName(name, cost), () => read(cost)] as const);
  });
  return Object.fromEntries(rows);
}
