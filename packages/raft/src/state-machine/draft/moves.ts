/**
 * The patches of a command that has moved or copied more of the state than a log entry holds.
 *
 *     { "format": 2, "pieces": [text | [path, count], ...] }
 *
 * The pieces join to the JSON text of the ordinary patches. `[path, count]` stands for the text of the
 * part at `path` in the state before the command, and in an array also for the `count - 1` items after it.
 *
 * Only objects and arrays that the command has not changed can be named, because a primitive has no origin.
 */
import { pooledText } from '@ds/internal';
import { type Draft, type DraftScope, draftOf } from './draft.ts';
import { type Patch, type Path, partAt } from './patches.ts';

type Piece = string | [path: Path, count: number];

const FORMAT = 2;
const OPENING_BRACE = 0x7b;

/** Call it while the drafts of `scope` still hold the writes from which `patches` were made. */
export function encodeMoves(scope: DraftScope, patches: readonly Patch[]): Uint8Array {
  const written: Patch[] = [];
  const touched = new Set<Draft>();
  for (const draft of scope.changed) {
    draft.addPatches(written, (_key, value) => value);
    for (let at: Draft | undefined = draft; at; at = at.parent) touched.add(at);
  }
  const pieces: Piece[] = [];
  let text = '';
  let last: { readonly draft: Draft; readonly piece: [Path, number] } | undefined;
  const addReference = (draft: Draft): void => {
    const isNextItem =
      text === ',' &&
      last?.draft.parent === draft.parent &&
      typeof draft.key === 'number' &&
      last!.draft.key === draft.key - last!.piece[1];
    if (isNextItem) last!.piece[1] += 1;
    else {
      last = { draft, piece: [draft.path(), 1] };
      pieces.push(text, last.piece);
    }
    text = '';
  };
  /** `stored` is the copy of `value` in the patches, which is known to be JSON data. */
  const add = (stored: unknown, value: unknown): void => {
    const draft = draftOf(value);
    if (typeof stored !== 'object' || stored === null) text += JSON.stringify(stored);
    else if (draft?.scope === scope && !touched.has(draft)) addReference(draft);
    else {
      const isArray = Array.isArray(stored);
      text += isArray ? '[' : '{';
      for (const [at, [key, field]] of Object.entries(stored).entries()) {
        text += (at > 0 ? ',' : '') + (isArray ? '' : `${JSON.stringify(key)}:`);
        add(field, Object(value)[key]);
      }
      text += isArray ? ']' : '}';
    }
  };
  add(patches, written);
  return pooledText(JSON.stringify({ format: FORMAT, pieces: [...pieces, text] }));
}

/**
 * Returns the JSON of the ordinary patches, which `json` may be already.
 * @throws if it is malformed, or names a part that `state` lacks
 */
export function resolveMoves(state: object, json: Uint8Array): Uint8Array {
  if (json[0] !== OPENING_BRACE) return json;
  const { format, pieces } = JSON.parse(new TextDecoder('utf-8', { ignoreBOM: true }).decode(json));
  if (format !== FORMAT) throw new TypeError(`the patches have the unknown format ${format}`);
  const textOf = ([path, count]: [Path, number]): string => {
    const texts: string[] = [];
    for (let i = 0; i < count; i += 1) {
      const part = partAt(state, i === 0 ? path : [...path.slice(0, -1), Number(path.at(-1)) + i]);
      if (part === undefined) throw new TypeError('a move names a part that the state lacks');
      texts.push(JSON.stringify(part));
    }
    return texts.join();
  };
  return pooledText(
    (pieces as Piece[]).map((each) => (typeof each === 'string' ? each : textOf(each))).join(''),
  );
}
