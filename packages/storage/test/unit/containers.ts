/** Minimal containers for lock tests: separate namespaces, boot id and host name. */
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';

const NAMESPACES = ['--pid', '--fork', '--kill-child', '--mount-proc', '--uts', '--mount'];

/** Creating them requires root. CI can make them mandatory. */
export const hasContainers: boolean =
  process.env.CI === 'true' || spawnSync('unshare', [...NAMESPACES, 'true']).status === 0;

const ENTER =
  'hostname "$1"; mount --bind "$2" /proc/sys/kernel/random/boot_id; shift 2; exec "$@"';

/**
 * Returns a command prefix that runs a program in a new container. LXC and systemd-nspawn give each
 * container its own boot id, stored in `directory` here; Docker and Kubernetes keep the host's.
 */
export function container({
  directory,
  host = 'app',
  ownBootId = true,
}: {
  readonly directory: string;
  readonly host?: string;
  readonly ownBootId?: boolean;
}): readonly string[] {
  let bootId = '/proc/sys/kernel/random/boot_id';
  if (ownBootId) {
    bootId = `${directory}/boot-id-${randomUUID()}`;
    writeFileSync(bootId, `${randomUUID()}\n`);
  }
  return ['unshare', ...NAMESPACES, 'sh', '-c', ENTER, 'sh', host, bootId];
}
