/** Moves the files of the orders group, which a browser may have kept since a release before 0.11.0. */
import type { Host } from './host.ts';

/** Idempotent, so a tab that is closed halfway continues at its next start. */
export async function moveOrdersLog({ fileSystem, directory }: Host): Promise<void> {
  if (!fileSystem.list(directory).includes('orders-log')) return;
  const from = `${directory}/orders-log`;
  const to = `${directory}/orders-group/log`;

  fileSystem.mkdir(to);
  for (const name of fileSystem.list(from)) {
    if (!name.startsWith('raft-lock')) fileSystem.rename(`${from}/${name}`, `${to}/${name}`);
  }
  for (const changed of [directory, `${directory}/orders-group`, to, from]) {
    await fileSystem.syncDirectory(changed);
  }
}
