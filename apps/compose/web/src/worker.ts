/** The program of one tab's node: the same assembly, on the browser's disk and between tabs. */
import { systemClock as clock, sleep } from '@ds/clock';
import { openOpfsFileSystem } from '@ds/storage/browser';
import type { Transport } from '@ds/transport';
import { openTabTransport } from '@ds/transport/tabs';
import { assembleNode } from '../../src/node.ts';
import { type OrderRow, Shop } from '../../src/shop.ts';
import type { Command, Snapshot } from './messages.ts';

const REFRESH_MS = 300;

let transport: Transport | undefined;
let shop: Shop | undefined;
let orders: readonly OrderRow[] | undefined;
let placing = 0;
let failure: string | undefined;

function fail(error: unknown): void {
  failure = error instanceof Error ? error.message : String(error);
}

async function run(self: string): Promise<never> {
  const fileSystem = await openOpfsFileSystem({ name: `shop-${self}` });
  transport = await openTabTransport({ self, network: 'shop' });
  const onProblem = (problem: string): void => console.warn(`${self}: ${problem}`);
  const ports = { transport, fileSystem, clock, random: Math.random, onProblem };
  // All nodes keep their data in this origin's storage, so none can outlive the others' data.
  const host = { self, directory: 'data', bootstrap: true, ...ports };
  // The parts end with their tab, so nothing closes them.
  shop = new Shop(await assembleNode(host, { use: (part) => part }));
  for (;;) {
    // Without a majority this waits, and the page keeps the last orders that it has read.
    try {
      orders = await shop.latestOrders();
    } catch (error) {
      onProblem(`cannot read the orders: ${error}`);
    }
    await sleep(clock, REFRESH_MS);
  }
}

async function placeOrder(): Promise<void> {
  placing += 1;
  try {
    await shop!.placeNextOrder();
  } finally {
    placing -= 1;
  }
}

function obey(command: Command): Promise<unknown> {
  if (command.type === 'start') return run(command.self);
  failure = undefined;
  if (command.type === 'order') return placeOrder();
  return command.type === 'pay' ? shop!.pay(command.id, true) : shop!.retire(command.id);
}

addEventListener('message', ({ data }) => void obey(data as Command).catch(fail));

setInterval(async () => {
  const up = transport ? [transport.self, ...transport.peers()] : [];
  const [ring, leader] = [await shop?.ring(), await shop?.leader()];
  postMessage({ up, ring: ring?.nodes, leader, orders, placing, failure } satisfies Snapshot);
}, REFRESH_MS);
