/** One member process. Its argument is its settings, as JSON. */
import { openRaftMember } from '@ds/raft';
import { openLsm } from '@ds/storage-lsm';
import { openWebSocketTransport } from '@ds/transport-ws';

type Put = [key: string, value: string];

const { self, peers, secret, directory, state } = JSON.parse(process.argv[2]!);
const listen = { host: '127.0.0.1', port: Number(new URL(peers[self]).port) };
const transport = await openWebSocketTransport({ self, peers, listen, key: Buffer.from(secret) });
const common = { members: Object.keys(peers), transport, directory };

if (state === 'store') {
  await openRaftMember<string, Put, void>({
    bootstrap: true,
    ...common,
    openStore: ({ directory, fileSystem }) => openLsm(directory, { fileSystem }),
    execute: (transaction, [key, value]) => transaction.put(key, value),
  });
} else {
  await openRaftMember({
    bootstrap: true,
    ...common,
    initial: {} as Record<string, string>,
    execute: (values, [key, value]: Put) => void (values[key] = value),
    query: (values, key: string) => values[key],
  });
}
