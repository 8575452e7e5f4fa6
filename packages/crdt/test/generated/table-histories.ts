/**
 * A generated history of one table: in each round, two or three users edit it offline, and then all
 * exchange their edits. No value may then be misplaced, lost or doubled (table-oracle.ts), and all
 * editors must show what a freshly loaded copy does.
 */
import { fail, ok } from 'node:assert';
import { messageOf } from '@ds/internal';
import { Choices } from './choices.ts';
import {
  type Cells,
  DRAFT_COMMANDS,
  EDITOR_COMMANDS,
  firstPage,
  lineEnds,
} from './table-commands.ts';
import type { TableLibrary, TableUser } from './table-editor.ts';
import { TableOracle } from './table-oracle.ts';

export interface TableHistoryOptions {
  readonly library: TableLibrary;
  /** Writes the first table. */
  readonly author?: TableLibrary;
  /** Has every other round to itself, with one user. */
  readonly other?: TableLibrary;
  readonly cells?: Cells;
  /** Leaves out the steps that a program makes through a draft. */
  readonly isEditorsOnly?: boolean;
}

/** Returns how often each step took effect. The message of a fault starts with its kind. */
export async function runTableHistory(
  seed: number,
  options: TableHistoryOptions,
): Promise<Record<string, number>> {
  const history = new TableHistory(seed, options);
  try {
    await history.run();
  } catch (cause) {
    throw new Error(`${messageOf(cause)}\n${history.log.join('\n')}`, { cause });
  }
  return history.counts;
}

class TableHistory {
  readonly counts: Record<string, number> = {};
  readonly log: string[] = [];
  readonly #choose: Choices;
  readonly #options: TableHistoryOptions;
  readonly #cells: Cells;
  readonly #oracle: TableOracle;
  readonly #stored: Uint8Array;
  /** The index of the line at which the last command ran. */
  #line: number;

  constructor(seed: number, options: TableHistoryOptions) {
    const { library, author = library, cells = seed % 5 === 0 ? 'text' : 'blocks' } = options;
    this.#choose = new Choices(seed);
    this.#options = options;
    this.#cells = cells;
    const page = firstPage(cells, this.#choose);
    this.#oracle = new TableOracle(page);
    this.#stored = author.store(cells, page.toJSON());
    this.#line = this.#choose.upTo(13);
    this.log.push(`${page}`);
  }

  async run(): Promise<void> {
    const choose = this.#choose;
    const { library, other } = this.#options;
    const replicas = choose.of([
      [1, 2],
      [2, 1],
      [1, 2, 3],
      [3, 1, 2],
    ]);
    const users = replicas.map((replica) => library.open(this.#cells, replica, this.#stored));
    const guest = other?.open(this.#cells, 4, this.#stored);
    await Promise.resolve();

    for (let round = choose.upTo(other ? 2 : 1); round >= 0; round -= 1) {
      if (guest) {
        guest.apply(users[0]!.update());
        choose.several(1, 3, () => this.#edit(guest, 'guest'));
        await this.#merge(users, [guest]);
      }
      // The other release shows a table as it is stored, so the rounds before it must leave no conflict.
      for (const [nth, user] of (guest && round > 0 ? [choose.of(users)] : users).entries()) {
        choose.several(1, 2, () => this.#step(user, `user ${nth}`));
      }
      await this.#merge(users, users);
    }
  }

  #step(user: TableUser, who: string): void {
    const choose = this.#choose;
    // An undo of an edit that the other release has built on is a conflict with that release.
    if (this.#options.other || !choose.oneIn(5)) this.#edit(user, who);
    else {
      this.#record(user, who, 'undo', () => user.undo());
      if (choose.oneIn(4)) this.#record(user, who, 'redo', () => user.redo());
    }
  }

  #edit(user: TableUser, who: string): void {
    const choose = this.#choose;
    if (!this.#options.isEditorsOnly && choose.oneIn(6)) {
      const name = choose.of(Object.keys(DRAFT_COMMANDS));
      this.#record(user, who, name, () => user.runDraft!(name, choose));
      return;
    }

    // Conflicts need neighbours, so most commands run near the last one.
    const ends = lineEnds(user.editor.doc);
    const near = Math.min(Math.max(this.#line + choose.upTo(6) - 3, 0), ends.length - 1);
    this.#line = choose.oneIn(3) ? choose.upTo(ends.length - 1) : near;
    const name = choose.of(Object.keys(EDITOR_COMMANDS));
    this.#record(user, who, name, () => user.editor.run(name, ends[this.#line]!, choose));
  }

  #record(user: TableUser, who: string, name: string, act: () => void): void {
    const before = user.editor.doc;
    this.log.push(`${who}: ${name}`);
    act();
    user.pause?.();
    const { doc } = user.editor;
    // An undo that shows nothing here may still take effect after the merge.
    if (doc.eq(before) && name !== 'undo' && name !== 'redo') return;
    this.log.push(`  ${doc}`);
    this.counts[name] = (this.counts[name] ?? 0) + 1;
    this.#oracle.record(user, name, before, doc);
  }

  async #merge(users: readonly TableUser[], writers: readonly TableUser[]): Promise<void> {
    // A library may answer a remote edit with a repair, which the others must get too.
    const show = (): string => users.map(({ editor }) => editor.doc).join();
    for (let exchanges = 0, shown = ''; exchanges < 4 && shown !== show(); exchanges += 1) {
      shown = show();
      const updates = (exchanges === 0 ? writers : users).map((writer) => writer.update());
      for (const user of users) for (const update of updates) user.apply(update);
    }
    const fresh = this.#options.library.open(this.#cells, 9, users[0]!.update());
    await Promise.resolve();

    const { doc } = fresh.editor;
    this.log.push(`merged: ${doc}`);
    for (const { editor } of users)
      ok(editor.doc.eq(doc), `diverged: an editor shows ${editor.doc}`);
    const fault = this.#oracle.faultIn(doc);
    if (fault) fail(fault);
    // Without a concurrent edit, the writer's table must arrive as it is.
    const [only, second] = writers;
    if (!second)
      ok(`${only!.editor.doc}` === `${doc}`, 'misread: the table differs from its writer’s');
  }
}
