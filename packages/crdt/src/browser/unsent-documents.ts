/**
 * Lets any open tab send the changes that a closed tab has left unsent.
 *
 * Those changes are safe in browser storage, but only a tab that has their document open sends them. So
 * the tabs record which documents have unsent changes, and take over each other's:
 *
 * 1. While a room is not saved, its tab keeps a *mark* for the document in `localStorage`.
 * 2. Each tab holds a Web Lock of its own, which the browser releases when the tab closes or crashes.
 * 3. A tab that sees another's mark requests that tab's lock. Once it has the lock, the owner is gone.
 * 4. It opens each marked document, and only then removes the mark. By then it has a mark of its own,
 *    so a third tab takes over if this one closes too.
 *
 * Opening a document twice is harmless, so nothing depends on the lock being exclusive.
 */
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  name as nameKind,
  object,
  required,
} from '@ds/internal';

/** The options of {@link UnsentDocuments}. */
export interface UnsentDocumentsOptions {
  /**
   * Only tabs with the same name take over from each other. If several users share a browser, include
   * the user's id, so that nobody sends another's changes.
   */
  readonly name: string;
  /**
   * Opens the document, joins its room, and passes that to {@link UnsentDocuments.track}, unless this
   * tab has already done so.
   */
  readonly open: (id: string) => PromiseLike<unknown>;
  /**
   * Is told if `open` fails, or if a mark cannot be stored. The changes stay in the browser.
   * @default console.warn
   */
  readonly onProblem?: ((problem: string) => void) | undefined;
}

/** The part of a room that {@link UnsentDocuments.track} needs. */
export interface TrackedRoom {
  readonly status: { readonly isSaved: boolean };
  onStatus(listener: () => void): () => void;
}

/** The key of a mark is this word, the name, the tab and the document's id, as a JSON array. */
type Mark = readonly [kind: typeof KIND, name: string, tab: string, id: string];

const KIND = 'crdt-unsent';
const FIELDS: Fields<UnsentDocumentsOptions> = {
  name: required(nameKind),
  open: required(callable),
  onProblem: callable,
};

/**
 * Opens the documents that a closed or crashed tab has left with unsent changes. Create one in each tab
 * of an application that has several documents. It needs a secure context, such as HTTPS.
 *
 * @example
 * ```ts
 * const unsent = new UnsentDocuments({ name: `notes/${user}`, open: openNote });
 * unsent.track('groceries', joinRoom(document, { name: 'groceries', transport }));
 * ```
 */
export class UnsentDocuments {
  readonly #name: string;
  readonly #open: UnsentDocumentsOptions['open'];
  readonly #onProblem: (problem: string) => void;
  readonly #tab: string;
  readonly #closing = new AbortController();
  /** The other tabs whose locks have been requested. */
  readonly #awaited = new Set<string>();
  /** Resolves when this tab holds its lock. An earlier mark would look like that of a closed tab. */
  readonly #locked: Promise<void>;

  constructor(options: UnsentDocumentsOptions) {
    const { name, open, onProblem } = checkOptions('UnsentDocuments', options, FIELDS);
    if (globalThis.navigator?.locks === undefined) {
      throw new TypeError('UnsentDocuments: this page has no Web Locks; serve it over HTTPS');
    }
    this.#name = name;
    this.#open = open;
    this.#onProblem = onProblem ?? ((problem) => console.warn(problem));
    this.#tab = crypto.randomUUID();

    const { signal } = this.#closing;
    const closed = new Promise((resolve) => signal.addEventListener('abort', resolve));
    this.#locked = new Promise<void>((resolve, reject) => {
      const hold = (): Promise<unknown> => {
        resolve();
        return closed;
      };
      navigator.locks.request(lockOf(this.#tab), hold).catch(reject);
    }).catch((error: unknown) => this.#report("take this tab's lock", error));

    // The event fires in the other tabs only.
    addEventListener('storage', ({ key }) => this.#awaitOwner(key ?? ''), { signal });
    void this.#locked.then(() => {
      for (const key of this.#keys()) this.#awaitOwner(key);
    });
  }

  /** Marks the document while `room` has unsent changes. Returns a function that stops following it. */
  track(id: string, room: TrackedRoom): () => void {
    argument('track: the id', id, nameKind);
    argument('track: the room', room, object<TrackedRoom>('a room', 'onStatus'));
    const key = JSON.stringify([KIND, this.#name, this.#tab, id] satisfies Mark);
    const update = (): void => {
      void this.#locked.then(() => this.#setMark(key, !room.status.isSaved));
    };
    update();
    return room.onStatus(update);
  }

  /** Leaves this tab's unsent documents to the others, and takes over no more. */
  close(): void {
    this.#closing.abort();
  }

  [Symbol.dispose](): void {
    this.close();
  }

  #awaitOwner(key: string): void {
    const [, , tab] = this.#markOf(key) ?? [];
    if (tab === undefined || tab === this.#tab || this.#awaited.has(tab)) return;
    this.#awaited.add(tab);
    const { signal } = this.#closing;
    navigator.locks
      .request(lockOf(tab), { signal }, () => this.#takeOver(tab))
      .catch((error: unknown) => {
        if (!signal.aborted) this.#report("wait for another tab's lock", error);
      })
      .finally(() => this.#awaited.delete(tab));
  }

  async #takeOver(tab: string): Promise<void> {
    for (const key of this.#keys()) {
      const mark = this.#markOf(key);
      if (mark?.[2] !== tab || this.#closing.signal.aborted) continue;
      try {
        await this.#open(mark[3]);
        this.#setMark(key, false);
      } catch (error) {
        this.#report(`open '${mark[3]}'`, error);
      }
    }
  }

  #markOf(key: string): Mark | undefined {
    const prefix = `${JSON.stringify([KIND, this.#name]).slice(0, -1)},`;
    return key.startsWith(prefix) ? JSON.parse(key) : undefined;
  }

  #keys(): string[] {
    try {
      return Object.keys(localStorage);
    } catch (error) {
      this.#report('read the marks', error);
      return [];
    }
  }

  #setMark(key: string, isSet: boolean): void {
    try {
      if (isSet) localStorage.setItem(key, '');
      else localStorage.removeItem(key);
    } catch (error) {
      this.#report('store a mark', error);
    }
  }

  #report(attempt: string, error: unknown): void {
    this.#onProblem(
      `UnsentDocuments could not ${attempt}: ${String(error)}. Unsent changes stay in this browser until their document is opened`,
    );
  }
}

function lockOf(tab: string): string {
  return `${KIND}/${tab}`;
}
