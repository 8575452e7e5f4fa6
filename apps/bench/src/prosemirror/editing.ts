/** The measurements that each binding runs. */

import type { Measurements } from '../contender.ts';
import { cpuMs } from '../timing.ts';
import type { Kit, Replica } from './editor-kit.ts';
import { type Outcome, runSession } from './random-session.ts';

export { loadKit, type Replica } from './editor-kit.ts';

/** 100 pages of 10 paragraphs with 300 characters each. Every fifth has a bold phrase. */
const PARAGRAPHS = 1_000;
const SENTENCE = 'The quick brown fox jumps over the lazy dog, too. ';
const SESSIONS = 50;

/** Opens two editors that show the long document. */
async function openUsers<R extends Replica>(kit: Kit, open: (id: number) => R) {
  const { schema, state, view } = kit;
  const user = (id: number) => {
    const replica = open(id);
    const editor = new view.EditorView(document.createElement('div'), {
      state: state.EditorState.create({ schema, plugins: replica.plugins }),
      handleScrollToSelection: () => true,
    });
    return { replica, editor };
  };
  const [writer, reader] = [user(1), user(2)];
  await Promise.resolve();
  const blocks = Array.from({ length: PARAGRAPHS }, (_, nth) =>
    schema.node('paragraph', null, [
      schema.text(SENTENCE.repeat(5)),
      schema.text(SENTENCE, nth % 5 === 0 ? [schema.mark('strong')] : []),
    ]),
  );
  writer.editor.dispatch(writer.editor.state.tr.replaceWith(0, 2, blocks));
  reader.replica.apply(writer.replica.updateFor(reader.replica));
  return { writer, reader };
}

export function editingMeasurements<R extends Replica>(
  kit: Kit,
  open: (id: number) => R,
): Measurements {
  let users: ReturnType<typeof openUsers<R>> | undefined;
  let count = 0;
  /** Returns the mean time of one side. The cursor jumps to another paragraph every 20 keys. */
  const press =
    (key: 'letter' | 'enter', side: 'local' | 'remote') => async (durationMs: number) => {
      users ??= openUsers(kit, open);
      const { writer, reader } = await users;
      const { editor } = writer;
      const spent = { local: 0, remote: 0 };
      let keys = 0;
      for (; spent.local + spent.remote < durationMs; keys += 1) {
        if (keys % 20 === 0 || key === 'enter') {
          const { doc, tr } = editor.state;
          const $at = doc.resolve((++count * 7_919) % doc.content.size);
          editor.dispatch(tr.setSelection(kit.state.Selection.near($at)));
        }
        const { tr } = editor.state;
        spent.local += cpuMs(() =>
          editor.dispatch(key === 'enter' ? tr.split(tr.selection.head) : tr.insertText('x')),
        );
        const update = writer.replica.updateFor(reader.replica);
        spent.remote += cpuMs(() => reader.replica.apply(update));
      }
      if (!editor.state.doc.eq(reader.editor.state.doc)) throw new Error('the editors differ');
      return spent[side] / keys;
    };

  let outcomes: Outcome[] | undefined;
  /** Returns the percentage of all sessions that ran to their end and satisfy `holds`. */
  const share = (holds: (outcome: Outcome) => boolean) => async () => {
    if (outcomes === undefined) {
      outcomes = [];
      for (let seed = 0; seed < SESSIONS; seed += 1) {
        try {
          outcomes.push(await runSession(kit, open, seed));
        } catch (error) {
          console.error(`session ${seed} threw: ${error}`);
        }
      }
    }
    return (100 * outcomes.filter(holds).length) / SESSIONS;
  };
  return {
    'local keystroke': press('letter', 'local'),
    'remote keystroke': press('letter', 'remote'),
    'local Enter': press('enter', 'local'),
    'remote Enter': press('enter', 'remote'),
    'sessions without an exception': share(() => true),
    'sessions that converge': share(({ hasConverged, isValid }) => hasConverged && isValid),
    'sessions without lost text': share(({ lost }) => lost === 0),
    'sessions without duplicated text': share(({ duplicated }) => duplicated === 0),
  };
}
