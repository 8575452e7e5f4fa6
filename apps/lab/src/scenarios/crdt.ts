/** Three replicas of one text. Each saves it after every change, and syncs with the others. */
import { Text } from '@ds/crdt';
import { replicate, type SyncMessage } from '@ds/crdt/sync';
import { drawInteger, type NodeEnvironment } from '@ds/sim';
import { routine } from '../labels.ts';
import { bytesOf, openStore, save } from '../machine.ts';
import type { Tone } from '../recording.ts';
import { agree, type Scenario } from '../stage.ts';

interface Author {
  readonly tone: Tone;
  readonly words: readonly string[];
  /** What a visitor adds in this author's name. */
  readonly extras: readonly string[];
}

const AUTHORS: Readonly<Record<string, Author>> = {
  alice: {
    tone: 'accent',
    words: ['figs', 'kiwi', 'lime', 'pear'],
    extras: ['plum', 'date', 'nuts'],
  },
  bob: { tone: 'good', words: ['kale', 'corn', 'peas', 'leek'], extras: ['okra', 'yams', 'dill'] },
  carol: {
    tone: 'violet',
    words: ['milk', 'eggs', 'tea', 'jam'],
    extras: ['rice', 'salt', 'oats'],
  },
};
const NAMES = Object.keys(AUTHORS);

const wordsOf = (text: Text): string[] => text.toString().split(' ').filter(Boolean);

function toneOf(word: string): Tone {
  const isAuthor = ({ words, extras }: Author): boolean =>
    [...words, ...extras].some((each) => word.startsWith(each));
  return Object.values(AUTHORS).find(isAuthor)?.tone ?? 'bad';
}

/** No word occurs twice, which the check relies on. So once the extras run out, they are numbered. */
function extraOf({ extras }: Author, index: number): string {
  const round = Math.floor(index / extras.length) + 1;
  return extras[index % extras.length] + (round > 1 ? `#${round}` : '');
}

async function openReplica(environment: NodeEnvironment) {
  const { self, boot, transport, clock } = environment;
  const store = await openStore(environment);
  // A crash can lose edits that others have received, so each start needs a new replica id.
  const options = { replica: boot * NAMES.length + NAMES.indexOf(self) };
  const saved = store.get(bytesOf('list'));
  const text = saved ? Text.load(saved, options) : new Text(options);
  const flush = (): Promise<void> => save(store, 'list', text.save());
  replicate(text, transport, { clock, onApplied: () => void clock.setTimer(0, flush) });
  return { text, flush };
}

export const crdt: Scenario = (stage) => {
  const replicas = stage.addNodes(NAMES, openReplica, ({ text }) => ({
    role: 'replica',
    cells: wordsOf(text).map((word) => ({ text: word, tone: toneOf(word) })),
  }));
  const random = stage.world.fork('edits');
  /** Whether each word must be in the final list. A word is absent here while an edit is unsaved. */
  const expected = new Map<string, boolean>();
  const deleted = new Set<string>();
  stage.every(300, 600, async (count) => {
    const author = NAMES[(count - 1) % NAMES.length]!;
    const word = AUTHORS[author]!.words[Math.floor((count - 1) / NAMES.length)];
    const replica = replicas(author);
    if (replica === undefined || word === undefined || stage.isRepaired) return;
    const { text, flush } = replica;
    const words = wordsOf(text);
    const offsetOf = (index: number): number => words.slice(0, index).join('').length + index;
    const isDeletion = count % 5 === 0 && words.length > 0;
    const index = drawInteger(random, 0, words.length - Number(isDeletion));
    const edited = isDeletion ? words[index]! : word;
    if (isDeletion) {
      text.delete(offsetOf(index), edited.length + 1);
      if (expected.get(edited)) expected.delete(edited);
      deleted.add(edited);
    } else text.insert(offsetOf(index), `${edited} `);
    await flush();
    if (isDeletion || !deleted.has(edited)) expected.set(edited, !isDeletion);
    stage.note('protocol', author, `${author} ${isDeletion ? 'deletes' : 'adds'} "${edited}"`);
  });
  /** How many words the visitor has added, by author. */
  const added = new Map<string, number>();
  const stateOf = (id: string): string | undefined => replicas(id)?.text.toString();
  return {
    label(message) {
      const { kind } = message as SyncMessage;
      if (kind === 'exchange') return routine('version digest');
      return kind === 'update'
        ? { text: 'edits', tone: 'accent' }
        : { text: 'my version', tone: 'violet' };
    },
    async call(author) {
      const { text, flush } = replicas(author)!;
      const index = added.get(author) ?? 0;
      added.set(author, index + 1);
      const word = extraOf(AUTHORS[author]!, index);
      text.insert(0, `${word} `);
      stage.note('protocol', author, `You add "${word}" to the list of ${author}`, 'violet');
      await flush();
      if (!deleted.has(word)) expected.set(word, true);
    },
    async script({ wait, inject }) {
      await wait(2_000);
      await inject({ kind: 'isolate', node: 'carol' });
      await wait(4_200);
      await inject({ kind: 'reconnect', node: 'carol' });
    },
    isSettled: () => agree(NAMES, stateOf),
    checks() {
      const words = stateOf('alice')?.split(' ') ?? [];
      const wrong = [...expected].find(
        ([word, isKept]) => words.filter((each) => each === word).length !== Number(isKept),
      );
      const detail = wrong
        ? `The saved edit of "${wrong[0]}" is not reflected in the final list.`
        : 'Every added word appears once, unless it was deleted.';
      return [
        stage.convergence(NAMES, stateOf),
        { property: 'No lost edit', holds: wrong === undefined, detail },
      ];
    },
  };
};
