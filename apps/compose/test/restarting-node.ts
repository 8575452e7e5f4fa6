/** A node with a cache and limiters, which closes on SIGTERM. See rolling-restart.slow.test.ts. */
import { ClusterCache } from '@ds/cache/cluster';
import { openRing } from '@ds/raft/ring';
import { serveLimiters } from '@ds/ratelimit/distributed';
import { CloseStack } from '@ds/resilience';
import { openWebSocketTransport } from '@ds/transport-ws';

export interface Settings {
  readonly self: string;
  readonly peers: Readonly<Record<string, string>>;
  readonly directory: string;
  readonly bootstrap: boolean;
}

const { self, peers, directory, bootstrap }: Settings = JSON.parse(process.argv[2]!);
const onProblem = (): void => {};
const parts = new CloseStack();
const listen = { port: Number(new URL(peers[self]!).port) };
const key = new Uint8Array(32).fill(1);
const transport = parts.use(await openWebSocketTransport({ self, peers, listen, key, onProblem }));

const members = Object.keys(peers);
const ring = parts.use(await openRing({ members, bootstrap, transport, directory, onProblem }));
await ring.ready();
parts.use(new ClusterCache({ transport, view: ring.view, maxEntries: 100, onProblem }));
parts.use(serveLimiters({ transport, view: ring.view, onProblem }));

// The process ends by itself, so a timer that outlives the close would fail the test.
process.once('SIGTERM', () => void parts.close());
process.send!('ready', () => process.disconnect!());
