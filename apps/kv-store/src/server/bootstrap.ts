/**
 * Decides with which members an empty node bootstraps a cluster.
 *
 * An empty node cannot tell whether it is new, or a member that lost its disk and was restarted
 * with its original command. Bootstrapping in the second case would serve clients an empty store.
 * So nodes that list each other bootstrap only when all are up and empty, and a node without peers
 * requires `--bootstrap`. That flag is rejected once data exists, so it cannot remain in a
 * service's start command.
 */
import { existsSync, readdirSync } from 'node:fs';
import { UsageError } from '../errors.ts';
import { LOG_DIRECTORY } from '../node/open-kv-node.ts';
import type { ServerOptions } from './server-options.ts';

type BootstrapOptions = Pick<
  ServerOptions,
  'id' | 'data' | 'join' | 'bootstrap' | 'listen' | 'peers'
>;

/**
 * The initial members, including this node; empty if it joins an existing cluster.
 * @throws {UsageError} if the flags are ambiguous. No file has been created at that point.
 */
export function initialMembersOf({
  id,
  data,
  join,
  bootstrap,
  listen,
  peers,
}: BootstrapOptions): readonly string[] {
  const directory = `${data}/${LOG_DIRECTORY}`;
  const isEmpty = !existsSync(directory) || readdirSync(directory).length === 0;
  if (bootstrap && !isEmpty) {
    throw new UsageError(`${data} already holds a node's data: start it without --bootstrap`);
  }
  if (join) return [];
  const others = Object.keys(peers);
  // A node without `--listen` cannot have been part of a larger cluster.
  if (isEmpty && others.length === 0 && listen !== undefined && !bootstrap) {
    throw new UsageError(
      `${data} is empty: to create a cluster, start '${id}' once with --bootstrap; ` +
        'to join an existing one, use --join and --peer',
    );
  }
  return [id, ...others].sort();
}
