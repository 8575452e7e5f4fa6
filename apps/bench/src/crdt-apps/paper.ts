/**
 * Two recorded sessions in the application `text`: a paper of 259,778 edits by one author, and a story
 * of 26,078 edits by two concurrent authors.
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import type { RoundReport } from '../bench.ts';
import { isSelected } from '../contender.ts';
import { check, memoryHeld, type Patch, read, write } from '../crdt/sessions.ts';
import { cpuMs } from '../timing.ts';
import {
  type Figures,
  type Library,
  measureApplications,
  medianMs,
  times,
} from './applications.ts';
import { bench } from './index.ts';

export interface PaperLibrary<Document> extends Library<Document> {
  /** Makes one edit, and returns its update. */
  patch(document: Document, patch: Patch): Uint8Array;
  text(document: Document): string;
  /** The bytes of the updates that a server sends to an empty client. */
  joinBytes(document: Document): number | Promise<number>;
}

/** With this argument, a contender only opens its standard input, with code that is still cold. */
const FIRST_OPEN = '--first-open';

/** Prints a contender's report: the applications, and then the recorded sessions. */
export async function report<Document>(
  about: Omit<RoundReport, 'figures'>,
  library: PaperLibrary<Document>,
): Promise<void> {
  if (process.argv.includes(FIRST_OPEN)) {
    const saved = new Uint8Array(readFileSync(0));
    console.log(`${cpuMs(() => open(library, saved))}`);
    return;
  }
  const figures = measureApplications(library);
  if (hasRowOf('paper')) Object.assign(figures, await measurePaper(library));
  if (hasRowOf('story')) Object.assign(figures, measureStory(library));
  console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
}

function hasRowOf(session: string): boolean {
  return bench.measures.some(({ name }) => name.startsWith(session) && isSelected(name));
}

function open<Document>(library: PaperLibrary<Document>, saved: Uint8Array): Document {
  const document = library.load(saved);
  library.text(document);
  library.patch(document, [0, 0, 'x']);
  return document;
}

function measureOpens<Document>(
  library: PaperLibrary<Document>,
  session: string,
  saved: Uint8Array,
): Figures {
  const command = [process.argv[1] as string, FIRST_OPEN];
  return {
    [`${session}, first open`]: Number(execFileSync(process.execPath, command, { input: saved })),
    [`${session}, warm open`]: medianMs(5, () => open(library, saved)),
  };
}

function measureStory<Document>(library: PaperLibrary<Document>): Figures {
  const story = read('friendsforever');
  const authors = {
    open: (agent: number) => library.create(3_000_000_000 + agent),
    edit: library.patch,
  };
  const merged = library.create(7);
  for (const update of write(story, authors, library.apply)) library.apply(merged, update);

  const saved = library.save(merged);
  const figures = measureOpens(library, 'story', saved);
  check(library.text(library.load(saved)), story.endContent);
  return figures;
}

async function measurePaper<Document>(library: PaperLibrary<Document>): Promise<Figures> {
  const { txns, endContent } = read('automerge-paper');
  const author = library.create(3_000_000_001);
  const editsMs = cpuMs(() => {
    for (const { patches } of txns) for (const patch of patches) library.patch(author, patch);
  });

  const saved = library.save(author);
  const figures = measureOpens(library, 'paper', saved);
  figures['paper, an update per edit'] = editsMs;

  const before = memoryHeld();
  const copies = times(3, () => open(library, saved));
  figures['paper, memory when opened'] = (memoryHeld() - before) / 3e6;
  // The trace is used here, so that its collection does not count against the copies.
  const isRight = copies.every((copy) => library.text(copy) === `x${endContent}`);
  if (!isRight) throw new Error(`the text is wrong after ${txns.length} transactions`);

  figures['paper, join'] = (await library.joinBytes(author)) / 1_000;
  return figures;
}
