/**
 * Checks and copies what callers hand over, before anything is appended. Every member has to take
 * what one member appends. And a caller may change its bytes afterwards without changing a log.
 */
import {
  argument,
  arrayOf,
  bytes,
  checkOptions,
  type Fields,
  number,
  oneOf,
  required,
  signal,
  unknownKey,
  validator,
} from '@ds/internal';
import { copyPlain } from '@ds/transport';
import type { SessionTag } from '../log/entry.ts';
import type { MemberChange } from '../members/configuration.ts';
import { address, nodeId, TAG, WAIT } from '../validators.ts';
import type { ProposeOptions, ReadOptions } from './node.ts';

const NO_OPTIONS: ProposeOptions = {};
const PROPOSE: Readonly<Record<string, true>> = { tag: true, signal: true };
export const READ: Fields<ReadOptions> = { ...WAIT, maxStalenessMs: number(0) };
const CHANGE = {
  type: required(oneOf('voter', 'learner', 'moved', 'remove')),
  id: required(nodeId),
  address,
};
const changesKind = arrayOf(validator('a change of a member', (item) => typeof item === 'object'));

/**
 * A copy of the command. Checked by hand, since this is the hottest path of all. `copyPlain` puts
 * small copies into one shared buffer: a buffer for each command would double the cost of a commit.
 */
export function checkedCommand(command: Uint8Array, maxBytes: number): Uint8Array {
  if (!(command instanceof Uint8Array)) {
    argument('propose: the command (text: new TextEncoder().encode(text))', command, bytes);
  }
  if (command.length > maxBytes) {
    const text = `a command of ${command.length} bytes exceeds the limit of ${maxBytes}`;
    throw new RangeError(text);
  }
  return copyPlain(command);
}

/** The options of `propose`, with a tag of their own. */
export function checkedProposeOptions(options: ProposeOptions | undefined): ProposeOptions {
  if (options === undefined) return NO_OPTIONS;
  if (options === null || typeof options !== 'object' || unknownKey(options, PROPOSE)) {
    checkOptions<ProposeOptions>('propose', options, {
      tag: validator('a tag', () => true),
      signal,
    });
  }
  if (options.signal !== undefined) argument('propose: signal', options.signal, signal);
  return { tag: checkedTag(options.tag), signal: options.signal };
}

function checkedTag(tag: SessionTag | undefined): SessionTag | undefined {
  if (tag === undefined) return undefined;
  const { session, sequence, acknowledged } = checkOptions('propose: tag', tag, TAG);
  return { session, sequence, acknowledged };
}

export function checkedChanges(changes: readonly MemberChange[]): MemberChange[] {
  return argument('changeMembers: changes', changes, changesKind).map((change) => {
    const fields = CHANGE as unknown as Fields<MemberChange>;
    const checked = checkOptions('changeMembers', change as MemberChange, fields);
    const { type, id } = checked;
    return type === 'remove' ? { type, id } : { type, id, address: checked.address };
  });
}
