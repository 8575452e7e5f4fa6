/** A refusal that a command's caller can tell from a bug, and its encoding for sessions and clients. */
import { anything, argument, CodedError, checkOptions, jsonText, text, word } from '@ds/internal';
import { isFinalCode } from './errors.ts';

/** In characters of JSON. A session keeps the data of each refusal until its caller has it. */
const MAX_DATA_LENGTH = 1_024;
const MAX_MESSAGE_LENGTH = 1_000;
/** Separates the message from the code and the data. */
const SEPARATOR = '\0';

/** Ends the text of a refusal that stands for `RAFT_DIVERGED`. No other text ends in it. */
export const DIVERGED_SUFFIX = '\0RAFT_DIVERGED';

/** The refusal code by which a {@link CommandTooLarge} reaches a client or a follower. */
export const TOO_LARGE = '$too-large';

/** A command that does not fit in an entry of the leader's log. */
export class CommandTooLarge extends RangeError {}

/** The options of a {@link CommandRefusal}. */
export interface CommandRefusalOptions {
  /** JSON data, such as the number of items left. Above 1,024 characters it is left out, and the message says so. */
  readonly data?: unknown;
  /** @default the code */
  readonly message?: string | undefined;
}

/**
 * Thrown by `execute` or `apply` to refuse a command on purpose. The command changes nothing, and
 * `propose` rejects with a `RaftError` whose `refusalCode` and `refusalData` are these. Any other
 * exception refuses the command too, without them.
 *
 * @example
 * ```ts
 * if (stock[item] < count) throw new CommandRefusal('out-of-stock', { data: { left: stock[item] } });
 * ```
 */
export class CommandRefusal extends CodedError<'RAFT_REFUSAL'> {
  protected static override readonly codePrefix = 'RAFT_REFUSAL';
  override readonly name = 'CommandRefusal';
  /** The application's name for the reason, of 1 to 64 bytes. */
  readonly refusalCode: string;
  /** A copy of the option `data`. */
  readonly refusalData: unknown;

  constructor(code: string, options: CommandRefusalOptions = {}) {
    const who = 'CommandRefusal';
    argument(`${who}: the code`, code, word(64));
    const { data, message = code } = checkOptions(who, options, { data: anything, message: text });
    // The data may be a part of the state, which must not be used once the command has ended.
    const json = data === undefined ? undefined : jsonText(`${who}: data`, data);
    const isTooLarge = json !== undefined && json.length > MAX_DATA_LENGTH;
    const note = ` (its data is left out: it has ${json?.length} characters, and may have ${MAX_DATA_LENGTH})`;
    super('RAFT_REFUSAL', isTooLarge ? message + note : message);
    this.refusalCode = code;
    this.refusalData = isTooLarge ? undefined : json && JSON.parse(json);
  }

  /** @private As in `RaftError`, because a member's `query` rejects with what the user's function threw. */
  get isFinalRefusal(): boolean {
    return isFinalCode(this.refusalCode);
  }
}

/** The text by which a refusal travels: the message of what was thrown, and any code and data. */
export function refusalText(thrown: unknown): string {
  const given = Object(thrown).message ?? thrown;
  const message = textOf(given)
    .slice(0, MAX_MESSAGE_LENGTH)
    .replaceAll(SEPARATOR, ' ')
    .toWellFormed();
  const { refusalCode: code, refusalData: data } = refusalFields(thrown);
  return code === undefined ? message : message + SEPARATOR + JSON.stringify({ code, data });
}

function textOf(value: unknown): string {
  try {
    return String(value);
  } catch {
    return 'something was thrown that cannot be shown';
  }
}

/** The inverse of {@link refusalText}. Text that only looks like a code stays in the message. */
export function refusalFrom(reason: string): Error {
  const at = reason.indexOf(SEPARATOR);
  if (at < 0) return new Error(reason);
  try {
    const { code, data } = JSON.parse(reason.slice(at + 1));
    return new CommandRefusal(code, { data, message: reason.slice(0, at) || undefined });
  } catch {
    return new Error(reason);
  }
}

/** The options that give a `RaftError` the code and the data of what was thrown, if it has them. */
export function refusalFields(thrown: unknown): { refusalCode?: string; refusalData?: unknown } {
  if (thrown instanceof CommandTooLarge) return { refusalCode: TOO_LARGE };
  if (!(thrown instanceof CommandRefusal)) return {};
  return { refusalCode: thrown.refusalCode, refusalData: thrown.refusalData };
}
