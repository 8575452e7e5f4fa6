/**
 * With whom an empty node begins a cluster.
 *
 * An empty node may be new. Or it is a member whose disk was lost, started again by the command of
 * its first day: a cluster of its own would then answer clients as if there were no data. The node
 * cannot tell. So nodes that name each other begin when all of them are up and empty, and one that
 * names nobody only when a person says so. That is refused once there is data, so it cannot stay in
 * the command that starts the node every day.
 */
import { existsSync, readdirSync } from 'node:fs';
import { LOG_DIRECTORY } from './open-kv-node.ts';
import { type ServerOptions, UsageError } from './server-options.ts';

type BootstrapOptions = Pick<ServerOptions, 'id' | 'data' | 'join' | 'begin' | 'listen' | 'peers'>;

/**
 * All who begin together, this node included; nobody when it is to be taken in.
 * @throws {UsageError} when a person has to say what is meant. Nothing was made then.
 */
export function initialMembersOf({ id, data, join, begin, listen, peers }: BootstrapOptions): readonly string[] {
  const directory = `${data}/${LOG_DIRECTORY}`;
  const isEmpty = !existsSync(directory) || readdirSync(directory).length === 0;
  if (begin && !isEmpty) {
    throw new UsageError(`${data} holds a node's data: start it without --begin`);
  }
  if (join) return [];
  const others = Object.keys(peers);
  // Without a door for other nodes there is no cluster to be part of.
  if (isEmpty && others.length === 0 && listen !== undefined && !begin) {
    throw new UsageError(
      `${data} is empty: for a new cluster start '${id}' once with --begin; to take part in one ` +
        'that there is, with --join and --peer',
    );
  }
  return [id, ...others].sort();
}
