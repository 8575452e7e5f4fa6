/** One member process. Its argument is its settings, as JSON. */
import { openRaftMember } from '@ds/raft';
import { openLsmStore } from '@ds/storage-lsm';
import { openWebSocketTransport } from '@ds/transport-ws';
import { byHand, onTables, tablesOf } from './rules.ts';

const { self, peers, secret, directory, variant } = JSON.parse(process.argv[2]!);
const listen = { host: '127.0.0.1', port: Number(new URL(peers[self]).port) };
const transport = await openWebSocketTransport({ self, peers, listen, key: Buffer.from(secret) });
const members = Object.keys(peers);
const common = { members, bootstrap: true, transport, directory, openStore: openLsmStore };

if (variant === 'by hand') await openRaftMember({ ...common, ...byHand });
else await openRaftMember({ ...common, ...onTables, tables: tablesOf(variant) });
