/** The process for one ledger: `node ledger.js PORT DIRECTORY FAILURES OPENING [COLLECTOR]`. */
import { basename } from 'node:path';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { serve } from './http.ts';
import { Ledger, type Move } from './ledger.ts';
import { startTelemetry } from './tracing.ts';

const [port, directory, failures, opening, collector] = process.argv.slice(2) as [
  string,
  string,
  string,
  string,
  string?,
];
// A ledger is named after its directory.
const stopTelemetry = await startTelemetry(basename(directory), collector);
const store = await openLsmStore({ directory, fileSystem: nodeFileSystem() });
const ledger = await Ledger.open(store, JSON.parse(opening));
const routes = {
  move: (move: Move) => ledger.move(move),
  back: (move: Move) => ledger.back(move),
  fault: (fault: { id: string; message?: string }) => ledger.setFault(fault),
  balances: () => ledger.balances(),
};
process.send?.(await serve(routes, { port: Number(port), failures: Number(failures) }));
process.once('disconnect', () => stopTelemetry().then(() => process.exit()));
