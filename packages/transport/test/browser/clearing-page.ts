/** Keeps a node open across two clearings, and ends each peer. Reports the peers that remain. */
import { openTabTransport } from '../../src/tabs.ts';
import { pause } from '../local/network.ts';

declare function report(value: unknown): Promise<unknown>;

const STEP_TIMEOUT_MS = 60_000;

const node = await openTabTransport({ self: 'first', network: 'default', joinTimeoutMs: 120_000 });
const orders = node.channel('orders', String);
const answers = new Set<string>();
orders.onMessage((from, answer) => answers.add(`${from} ${answer}`));

/** Repeats the order, because a clearing resets the connections. */
async function orderUntil(peer: string, order: string, isDone: () => boolean): Promise<void> {
  const startMs = performance.now();
  for (; !isDone(); await pause()) {
    if (performance.now() - startMs > STEP_TIMEOUT_MS) throw new Error(`${peer} ignored ${order}`);
    orders.send(peer, order);
  }
}

let pings = 0;
async function reach(...peers: string[]): Promise<void> {
  const ping = `ping ${++pings}`;
  for (const peer of peers) await orderUntil(peer, ping, () => answers.has(`${peer} ${ping}`));
}

async function end(peer: string, way: string): Promise<void> {
  await reach(peer);
  await orderUntil(peer, way, () => ![...node.peers()].includes(peer));
}

// Without an opener, or the browser would not cache the page.
const openTab = (self: string): unknown => open(`/peer?${self}`, '_blank', 'noopener');
const startWorker = (self: string): Worker => new Worker(`/peer.js?${self}`, { type: 'module' });

openTab('older');
await reach('older');

await fetch('/clear-site-data');
openTab('newer');
startWorker('worker');
await reach('newer', 'worker');
await end('older', 'link');

await fetch('/clear-site-data');
startWorker('newest');
await reach('newest');
await end('newer', 'link');
await end('worker', 'close');
await end('newest', 'leave');

const remaining = [...node.peers()];
await node.close();
await report(remaining);
