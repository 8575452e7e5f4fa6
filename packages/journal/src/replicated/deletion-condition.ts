/**
 * The condition of a deletion, its `throughPosition`, has two forms in a command:
 *
 *     enforced:   ['delete', stream, position]
 *     suspended:  ['delete', stream, null, position]
 *
 * Members ignore a suspended condition, so a stored log that has one replays as it was first applied.
 */
import { encodeOperation, splitOperation } from './commands.ts';

/**
 * Returns a deletion with its suspended condition enforced, and any other command as it is.
 * @throws {SyntaxError} among others, for a malformed command
 */
export function withEnforcedCondition(command: Uint8Array): Uint8Array {
  const parts = splitOperation(command);
  if (!Array.isArray(parts?.json)) return command;
  const [name, stream, , suspended] = parts.json;
  if (name !== 'delete' || suspended === undefined) return command;
  return encodeOperation([name, stream, suspended], parts.now);
}
