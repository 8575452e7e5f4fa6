/** The process for one ledger: `node ledger.js PORT DIRECTORY FAILURES OPENING`. */
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { serve } from './http.ts';
import { Ledger, type Move } from './ledger.ts';

const [port, directory, failures, opening] = process.argv.slice(2) as [
  string,
  string,
  string,
  string,
];
const store = await openLsmStore({ directory, fileSystem: nodeFileSystem() });
const ledger = await Ledger.open(store, JSON.parse(opening));
const routes = {
  move: (move: Move) => ledger.move(move),
  back: (move: Move) => ledger.back(move),
  balances: () => ledger.balances(),
};
process.send?.(await serve(routes, { port: Number(port), failures: Number(failures) }));
process.once('disconnect', () => process.exit());
