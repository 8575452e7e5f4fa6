/**
 * Validates and copies arguments before they are appended. Every member must be able to decode the
 * entry, and a caller that later mutates its buffer must not change the log.
 */
import {
  anything,
  argument,
  arrayOf,
  bytes,
  checkOptions,
  type Fields,
  number,
  oneOf,
  pooledCopy,
  required,
  signal,
  unknownKey,
  validator,
} from '@ds/internal';
import type { MemberChange } from '../configuration/configuration.ts';
import { isCount } from '../counts.ts';
import type { ProposeOptions, ReadOptions } from '../interfaces/node.ts';
import type { SessionTag } from '../log/entry.ts';
import { CommandTooLarge } from '../refusal.ts';
import { address, count, nodeId, WAIT } from '../validators.ts';

const TAG: Fields<SessionTag> = {
  session: required(count),
  sequence: required(count),
  acknowledged: required(count),
};

const NO_OPTIONS: ProposeOptions = {};
const PROPOSE: Readonly<Record<string, true>> = { tag: true, signal: true };
const TAG_KEYS = { session: true, sequence: true, acknowledged: true } as const;
export const READ: Fields<ReadOptions> = { ...WAIT, maxStalenessMs: number(0) };
const CHANGE = {
  type: required(oneOf('voter', 'learner', 'moved', 'remove')),
  id: required(nodeId),
  address,
};
const changesKind = arrayOf(validator('a membership change', (item) => typeof item === 'object'));

/** Validates and copies a command, by hand because this is the hottest path. */
export function checkedCommand(command: Uint8Array, maxBytes: number): Uint8Array {
  if (!(command instanceof Uint8Array)) {
    argument('propose: the command (text: new TextEncoder().encode(text))', command, bytes);
  }
  if (command.length > maxBytes) {
    const text = `a command of ${command.length} bytes exceeds the limit of ${maxBytes}`;
    throw new CommandTooLarge(text);
  }
  return pooledCopy(command);
}

/** Validates the options of `propose` and copies the tag. */
export function checkedProposeOptions(options: ProposeOptions | undefined): ProposeOptions {
  if (options === undefined) return NO_OPTIONS;
  if (options === null || typeof options !== 'object' || unknownKey(options, PROPOSE)) {
    checkOptions<ProposeOptions>('propose', options, {
      tag: anything,
      signal,
    });
  }
  if (options.signal !== undefined) argument('propose: signal', options.signal, signal);
  return { tag: checkedTag(options.tag), signal: options.signal };
}

function checkedTag(tag: SessionTag | undefined): SessionTag | undefined {
  if (tag === undefined) return undefined;
  const { session, sequence, acknowledged } = Object(tag) as SessionTag;
  const isValid = isCount(session) && isCount(sequence) && isCount(acknowledged);
  if (isValid && unknownKey(tag, TAG_KEYS) === undefined) {
    return { session, sequence, acknowledged };
  }
  return checkOptions('propose: tag', tag, TAG);
}

export function checkedChanges(changes: readonly MemberChange[]): MemberChange[] {
  return argument('changeMembers: changes', changes, changesKind).map((change) => {
    const fields = CHANGE as unknown as Fields<MemberChange>;
    const checked = checkOptions('changeMembers', change as MemberChange, fields);
    const { type, id } = checked;
    return type === 'remove' ? { type, id } : { type, id, address: checked.address };
  });
}
