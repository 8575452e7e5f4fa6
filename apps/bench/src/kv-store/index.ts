/**
 * Compares kv-store with etcd, each as three processes with fsync on, over its native protocol and
 * over HTTP, driven by equally cheap clients.
 *
 * etcd is measured if it is on the PATH (Debian: `apt install etcd-server`). Unlike kv-store, it
 * keeps every version of every key.
 */
import { accessSync, constants } from 'node:fs';
import { delimiter, join } from 'node:path';
import type { Bench, Measure, Target } from '../bench.ts';
import { gapName, loadName, PHASES, type Phase, WORKLOADS, type Workload } from './figures.ts';
import { CLIENTS } from './load.ts';

const LEVEL: Target = 'ratio >= 1';

export const bench: Bench = {
  package: 'kv-store',
  ours: 'ours',
  peers: isOnPath('etcd') ? ['etcd'] : [],
  settings: { part: 'load', scale: '1' },
  measures: [
    ...PHASES.flatMap((phase) =>
      WORKLOADS.flatMap((workload) =>
        CLIENTS.flatMap((clients) => loadMeasures(phase, workload, clients)),
      ),
    ),
    { name: gapName('p50'), unit: 'ms', better: 'lower', target: LEVEL },
    { name: gapName('p99'), unit: 'ms', better: 'lower', target: LEVEL },
  ],
};

/** Client CPU has no target: it shows whether the load generator favours a store. */
function loadMeasures(phase: Phase, workload: Workload, clients: number): Measure[] {
  const name = loadName(phase, workload, clients);
  const target = workload.via === 'native' && clients > 1 ? 'ratio >= 2' : LEVEL;
  return [
    { name, unit: '/s', better: 'higher', target },
    { name: `${name}: p50`, unit: 'ms', better: 'lower', target: LEVEL },
    { name: `${name}: p99`, unit: 'ms', better: 'lower', target: LEVEL },
    { name: `${name}: server CPU`, unit: 'us', better: 'lower', target: LEVEL },
    { name: `${name}: client CPU`, unit: 'us', better: 'lower' },
  ];
}

function isOnPath(program: string): boolean {
  return (process.env.PATH ?? '').split(delimiter).some((folder) => {
    try {
      accessSync(join(folder, program), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}
