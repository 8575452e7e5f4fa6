/** `ds-raft backup` and `restore` on three processes. The peer is `etcdctl snapshot`, if it is on the PATH. */
import { spawnSync } from 'node:child_process';
import type { Bench, Measure } from '../bench.ts';
import { etcdVersion } from '../kv-store/etcd-servers.ts';
import { SIZES_MB, UNITS } from './workload.ts';

const hasEtcd = etcdVersion() !== undefined && spawnSync('etcdctl', ['version']).status === 0;

export const bench: Bench = {
  package: 'raft-backup',
  ours: 'ours',
  peers: hasEtcd ? ['etcd'] : [],
  keepsData: true,
  measures: SIZES_MB.flatMap((size) =>
    Object.entries(UNITS).map(
      ([name, unit]): Measure => ({
        name: `${size} MB: ${name}`,
        unit,
        better: 'lower',
        target: /^(backup|restore)/.test(name) ? 'ratio >= 0.8' : undefined,
      }),
    ),
  ),
};
