/** Encodes the local cursor for presence, and validates the untrusted cursors of remote users. */

/** A room from `joinRoom` of `@ds/crdt/rooms` whose `presence` includes `cursor: ''`. */
export interface CursorRoom {
  /** Lists the remote users, whose cursors are shown. */
  readonly status: { readonly others: readonly { readonly id: string }[] };
  /** Calls `listener` when `status` changes. Returns an unsubscribe function. */
  readonly onStatus: (listener: () => void) => () => void;
  /** Publishes the local cursor. */
  setPresence(presence: { readonly cursor: string }): void;
}

export interface Cursor {
  readonly id: string;
  readonly name: string;
  /** A CSS colour. The default if the user sent none or an invalid one. */
  readonly colour: string;
  /** The fixed end of the selection, and the end with the caret. */
  readonly anchor: number;
  readonly head: number;
}

const DEFAULT_COLOUR = 'royalblue';
/** The colour is untrusted, so allow no character that could end its CSS declaration. */
const COLOUR = /^[\w#%., ()-]{1,50}$/;

/** Encodes a selection's two anchors as a presence field. */
export function cursorOf(anchor: string, head: string): string {
  return JSON.stringify([anchor, head]);
}

/** Returns the remote cursors whose anchors `positionOf` can resolve. */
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
