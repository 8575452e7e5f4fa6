/** Others' cursors in an editor, as they tell them: anything may come from them. */

/** What `joinRoom` of `@ds/crdt/rooms` returns, with a `cursor: ''` in its `presence`. */
export interface CursorRoom {
  readonly status: { readonly others: readonly { readonly id: string }[] };
  readonly onStatus: (listener: () => void) => () => void;
  setPresence(presence: { readonly cursor: string }): void;
}

export interface Cursor {
  readonly id: string;
  readonly name: string;
  /** Of CSS; the usual one where somebody has told none. */
  readonly colour: string;
  /** Where the selection was begun, and where the cursor is. */
  readonly anchor: number;
  readonly head: number;
}

const DEFAULT_COLOUR = 'royalblue';
/** Nothing that could end the declaration which it is put in: it is from somebody else. */
const COLOUR = /^[\w#%., ()-]{1,50}$/;

/** A cursor as others are told of it, by two anchors. */
export function cursorOf(anchor: string, head: string): string {
  return JSON.stringify([anchor, head]);
}

/** The cursors that are in this text now, where `positionOf` finds them. */
export function cursorsOf(
  others: CursorRoom['status']['others'],
  positionOf: (anchor: string) => number | undefined,
): Cursor[] {
  return others.flatMap((other) => {
    const { cursor, name, colour } = other as Readonly<Record<string, unknown>>;
    const [anchor, head] = anchorsIn(cursor).map(positionOf);
    if (anchor === undefined || head === undefined) return [];
    const isColour = typeof colour === 'string' && COLOUR.test(colour);
    const shown = {
      name: typeof name === 'string' ? name : '',
      colour: isColour ? colour : DEFAULT_COLOUR,
    };
    return [{ id: other.id, ...shown, anchor, head }];
  });
}

function anchorsIn(cursor: unknown): string[] {
  try {
    const anchors: unknown = JSON.parse(String(cursor));
    return Array.isArray(anchors) ? anchors.filter((each) => typeof each === 'string') : [];
  } catch {
    return [];
  }
}
