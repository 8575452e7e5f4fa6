/**
 * Switches the condition of a deletion, its `throughPosition`, off and on in a command.
 *
 *     enforced:   ['delete', stream, position]
 *     suspended:  ['delete', stream, null, position]
 *
 * A member of the previous release reads nothing after the stream, and so deletes it in either case. Members
 * of this release do the same with a suspended condition. So the replicas of a mixed group stay equal as
 * long as their log has only that form.
 */
import { encodeOperation, type Operation, splitOperation } from './commands.ts';

/**
 * Returns a deletion with its condition enforced or suspended, and any other command as it is.
 * @param isEnforced called only for a deletion that has a condition
 * @throws {SyntaxError} among others, for a malformed command
 */
export function withDeletionCondition(command: Uint8Array, isEnforced: () => boolean): Uint8Array {
  const parts = splitOperation(command);
  if (!Array.isArray(parts?.json)) return command;
  const [name, stream, enforced, suspended] = parts.json;
  const position = enforced ?? suspended;
  if (name !== 'delete' || position === undefined) return command;

  const operation = isEnforced() ? [name, stream, position] : [name, stream, null, position];
  return encodeOperation(operation as unknown as Operation, parts.now);
}
